import Testing

@testable import EtcdAPI
@testable import HTTPServer

/// Tests the etcd port's responses to requests that the listener rejects.
struct RequestErrorResponseTests {
    @Test(
        arguments: [
            (.hosts(0), 400, "400 Bad Request: missing required Host header"),
            (.hosts(2), 400, "400 Bad Request: too many Host headers"),
            (.malformed(expected: "a number"), 400, "400 Bad Request"), (.expectation, 417, "417 Expectation Failed"),
            (.headTooLong(limit: 1), 431, "431 Request Header Fields Too Large"),
            (.bodyTooLong(limit: 1), 413, "\"errorCode\":602"), (.noMemory(bytes: 1), 503, "\"errorCode\":"),
        ] as [(RequestRejection, Int, String)])
    func words(fault: RequestRejection, status: Int, text: String) throws {
        let answer = try #require(try EtcdFixture().handler.errorResponse(to: fault, of: nil))
        #expect(answer.status.code == status)
        #expect(String(decoding: answer.bytes, as: UTF8.self).contains(text))
        if case .noMemory = fault { #expect(answer.headers[.retryAfter] == "1") }
    }

    @Test func slowClientsGetNoResponse() throws {
        #expect(try EtcdFixture().handler.errorResponse(to: .bodyTooSlow, of: nil) == nil)
    }
}

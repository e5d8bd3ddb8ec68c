import Basics
import NIOHTTP1
import Testing

@testable import HealthChecks

@Suite("The response to an HTTP probe", .timeLimit(.minutes(1)))
struct ProbeResponseTests {
    private func read(_ text: String, readSize: Int = .max) throws -> ProbeResponseReader {
        var reader = ProbeResponseReader(isHeadRequest: false, bodyLimit: 64)
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            try reader.read(rest.prefix(readSize))
            rest = rest.dropFirst(readSize)
        }
        try reader.readEnd()
        return reader
    }

    private func redact(_ secrets: [String], in text: String, isTruncated: Bool = false) -> String {
        let bytes = Redactor.redact(secrets.map { Array($0.utf8) }, in: Array(text.utf8), isTruncated: isTruncated)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test(
        "Sloppy responses are accepted, however they are divided",
        arguments: [
            ("HTTP/1.1 200 OK\nContent-Type: text/plain\n\nok", "ok"), ("HTTP/1.1 200\n\nok", "ok"),
            ("\r\nhttp/2  200\tOK\r\n\r\nok", "ok"), ("HTTP/1.1 200 OK", ""), ("HTTP/1.1 200 OK\nA: b\n", ""),
            ("HTTP/1.1 200 OK\r\nContent-Length:\r\n 2\r\n\r\nokay", "ok"),
            ("HTTP/1.1 200 OK\r\nno colon\r\nA b : \u{1}\r\nContent-Length: -1\r\n\r\nok", "ok"),
            ("HTTP/1.1 103 Hints\nContent-Length: 1\n\nHTTP/1.1 200 OK\n\nok", "ok"),
            ("HTTP/1.1 200 OK\nContent-Length: 1\nTransfer-Encoding: Chunked\n\n1 ;a\no\r\n1\nk\n0\n\nmore", "ok"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nnot a chunk\r\n", ""),
        ], [1, Int.max])
    func accepted(_ example: (response: String, body: String), readSize: Int) throws {
        let reader = try read(example.response, readSize: readSize)
        #expect(reader.head?.status == .ok && reader.body == Array(example.body.utf8))
    }

    @Test(arguments: ["SSH-2.0", "ok\n", "HTTP/1.1\n\n", "HTTP/1.1 20\n\n", "HTTP/1.1 2000\n\n", "HTTP/1.1 OK\n\n"])
    func rejected(_ response: String) {
        #expect(throws: ProbeResponseReader.Failure.notHTTP) { try read(response) }
    }

    @Test("Headers are limited, and a long one is an error only if the probe needs it")
    func headerLimits() throws {
        let long = String(repeating: "x", count: ProbeResponseReader.maxLineBytes)
        #expect(try read("HTTP/1.1 200 OK\nCookie: \(long)\n \(long)\n\n").head?.status == .ok)
        let endless = String(repeating: "HTTP/1.1 100 Continue\n\n", count: ProbeResponseReader.maxHeadBytes / 20)
        for response in ["HTTP/1.1 302 Found\nLocation: /\(long)\n\n", endless] {
            #expect(throws: ProbeResponseReader.Failure.headersTooLarge) { try read(response) }
        }
    }

    @Test("Only the original text is searched for secrets")
    func redaction() {
        #expect(redact(["sesame", "redacted", "short"], in: "a sesame short") == "a [redacted] short")
        #expect(redact(["abcdef", "defghi"], in: "-abcdefghi-abcdef") == "-[redacted]-[redacted]")
        #expect(redact(["Bearer sesame!", "sesame"], in: "Bearer sesame?") == "Bearer [redacted]?")
        #expect(redact(["open sesame"], in: "say open ses", isTruncated: true) == "say [redacted]")
        #expect(redact(["open sesame"], in: "say open ses") == "say open ses")
    }

    @Test("Redaction removes exactly the bytes that a secret covers")
    func redactionMatchesSearch() {
        var random = SplitMix64(seed: 1)
        func word(_ count: Int) -> [UInt8] { (0..<count).map { _ in 0x30 + UInt8(random.next() % 2) } }
        for _ in 0..<200 {
            let (secrets, text) = ((6...9).map(word), word(80))
            var isCovered = [Bool](repeating: false, count: text.count)
            for secret in secrets {
                for start in text.indices where text[start...].starts(with: secret) {
                    for index in start..<start + secret.count { isCovered[index] = true }
                }
            }
            let digits = Redactor.redact(secrets, in: text, isTruncated: false).filter { $0 < 0x32 }
            #expect(digits == text.indices.filter { !isCovered[$0] }.map { text[$0] })
        }
    }
}

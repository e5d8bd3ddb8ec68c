import NIOHTTP1
import Testing

@testable import HTTPClient

@Suite("Redirects", .timeLimit(.minutes(1)))
struct RedirectTests {
    private static func redirect(_ location: String, _ status: Int = 302) -> [RawServer.Step] {
        let head = "HTTP/1.1 \(status) Look\r\nLocation: \(location)\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
        return [.request, .send(head), .clientCloses]
    }

    private static let answer: [RawServer.Step] = [
        .request, .send("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"), .clientCloses,
    ]

    private func request(_ method: HTTPMethod = .GET) -> HTTPRequest {
        var request = HTTPRequest(method, "/a/b?c", headers: ["Authorization": "Bearer 1", "Accept": "x/y"])
        request.credentials = ["X-Token": "2"]
        return request
    }

    @Test(
        "A same-origin redirect keeps the credentials",
        arguments: [
            ("/d?e", "/d?e"), ("d", "/a/d"), ("?e", "/a/b?e"), ("", "/a/b?c"), ("/d#f", "/d"), ("/ü", "/%C3%BC"),
            ("./d", "/a/d"), ("../d", "/d"), ("../../d", "/d"), (".", "/a/"), ("..", "/"), ("/d/./e/../f/", "/d/f/"),
            ("d/..?e=../f", "/a/?e=../f"), ("..d/.e", "/a/..d/.e"), ("/d//e/%2e%2e", "/d//e/%2e%2e"),
        ])
    func sameServer(location: String, target: String) async throws {
        try await RawServer.run([Self.redirect(location), Self.answer]) { server in
            let agent = HTTPAgent(server.origin, settings: .init(maxRedirects: 1))
            #expect(try await agent.send(request()).status == 200)
            let second = try #require(server.heard.last)
            #expect(second.hasPrefix("GET \(target) HTTP/1.1\r\n"))
            #expect(second.contains("Authorization: Bearer 1\r\n") && second.contains("X-Token: 2\r\n"))
            #expect(agent.counts.redirects == 1)
        }
    }

    @Test("A cross-origin redirect drops the credentials")
    func otherServer() async throws {
        try await RawServer.run([Self.answer]) { other in
            try await RawServer.run([Self.redirect("\(other.origin)/new")]) { server in
                let agent = HTTPAgent(server.origin, settings: .init(maxRedirects: 1))
                let reply = try await agent.send(request())
                #expect(reply.status == 200)
                let head = "GET /new HTTP/1.1\r\nHost: \(other.origin.authority)\r\nConnection: close\r\n"
                #expect(other.heard == [head + "Accept: x/y\r\n\r\n"])
                #expect(agent.idleConnections == 0)
            }
        }
    }

    @Test("A redirect is returned as is when following is disabled, the limit is reached or the method is POST")
    func unfollowed() async throws {
        let loop = Self.redirect("/again", 307)
        for (method, max, connections) in [(HTTPMethod.GET, 0, 1), (.GET, 2, 3), (.POST, 2, 1)] {
            try await RawServer.run([loop, loop, loop, loop]) { server in
                let agent = HTTPAgent(server.origin, settings: .init(maxRedirects: max))
                let reply = try await agent.send(request(method))
                #expect(reply.status == 307 && reply.headers["Location"] == ["/again"])
                #expect(server.heard.count == connections)
            }
        }
    }

    @Test(
        "A redirect to anything but an HTTP URL fails",
        arguments: ["ftp://127.0.0.1/", "http://", "file:///etc/hostname"])
    func elsewhere(location: String) async throws {
        try await RawServer.run([Self.redirect(location)]) { server in
            let agent = HTTPAgent(server.origin, settings: .init(maxRedirects: 1))
            let error = await #expect(throws: HTTPRequestError.self) { try await agent.send(request()) }
            #expect(error?.why == "redirects to an invalid HTTP URL")
        }
    }
}

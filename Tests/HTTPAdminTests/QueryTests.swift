import Testing

@testable import HTTPAdmin
@testable import HTTPServer

struct QueryTests {
    /// Registers `web` instances a and b (up), c (starting) and d (out of service), and `api` instance e.
    private func filled() async throws -> APIFixture {
        let fixture = try APIFixture()
        for (id, more) in [
            ("a", #","tags":["DB","NoSQL"]"#), ("b", #","tags":["DB"]"#), ("c", #","tags":["DB"],"status":"STARTING""#),
            ("d", #","tags":["DB","NoSQL"],"status":"OUT_OF_SERVICE""#),
        ] { _ = try await fixture.register("web", id, #","instance_id":"\#(id)"\#(more)"#) }
        _ = try await fixture.register("api", "e", #","instance_id":"e""#)
        return fixture
    }

    @Test(arguments: [
        ("", "abe"), ("?", "abe"), ("?fields=ttl", "abe"), ("?service_name=web", "abcd"), ("?service_name=none", ""),
        ("?service_name=Web", ""), ("?status=up", "abe"), ("?status=starting", "c"), ("?status=Out_of_Service", "d"),
        ("?status=all", "abcde"), ("?status=DOWN", ""), ("?status=", ""), ("?tags=DB", "abcd"),
        ("?tags=NoSQL,DB,DB", "ad"), ("?tags=DB,zz", ""), ("?tags=", ""), ("?tags=db", ""), ("?tags=DB%2CNoSQL", "ad"),
        ("?id=c", "c"), ("?id=none", ""), ("?id=c&service_name=api", ""), ("?status=UP&tags=DB,NoSQL", "a"),
        ("?service_name=api&service_name=web", "e"), ("?status=UP&status=STARTING", "abe"),
        ("?healthy=true&service_name=web", "ab"), ("?healthy=false&service_name=web", "abcd"),
    ])
    func filters(query: String, expected: String) async throws {
        let fixture = try await filled()
        #expect(try await fixture.ids(query).joined() == expected)
    }

    @Test(arguments: [
        "?foo=bar", "?ttl=30", "?endpoint=x", "?Status=UP", "?=x", "?status=%zz", "?service_name=web&links=1",
        "?last_heartbeat=1", "?dns=true",
    ])
    func wrongFilters(query: String) async throws {
        let answer = await (try APIFixture()).sendRequest(.get, "/api/v1/instances" + query)
        #expect(answer.status == .badRequest)
        #expect(answer.error == "Malformed or invalid instance selection criteria")
    }

    @Test(arguments: ["bogus", "ttl,%20tags", "TTL", "ttl,", ",", "ServiceName", "%20"])
    func wrongFields(fields: String) async throws {
        let answer = await (try APIFixture()).sendRequest(.get, "/api/v1/instances?fields=" + fields)
        #expect(answer.status == .badRequest)
        #expect(answer.error == "Undefined or malformed instance fields in filter")
    }

    @Test(arguments: [
        ("", ""), ("id,endpoint,links", ""), ("ttl", #","ttl":30"#), ("status,ttl,status", #","ttl":30,"status":"UP""#),
        ("service_name", #","service_name":"web""#), ("tags", #","tags":["t"]"#), ("metadata", #","metadata":{"k":1}"#),
        ("last_heartbeat", #","last_heartbeat":"2023-11-14T22:30:00Z""#), ("dns", #","dns":true"#), ("dns_reason", ""),
        ("key", #","key":"/skydns/local/skydns/web/i""#), ("priority,weight", ""),
    ])
    func fields(names: String, expected: String) async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "h:80", #","instance_id":"i","metadata":{"k":1},"tags":["t"]"#)
        let text = await fixture.sendRequest(.get, "/api/v1/instances?fields=" + names).text
        // Fields have a fixed order, regardless of the requested order.
        let object = #""id":"i""# + (names == "service_name" ? expected : "")
        let rest = names == "service_name" ? "" : expected
        #expect(text == #"{"instances":[{\#(object),"endpoint":{"type":"tcp","value":"h:80"}\#(rest)}]}"#)
    }

    @Test(arguments: [
        (
            "not an address", "UP",
            "endpoint value: a host name can contain only letters, digits, \\\"-\\\" and \\\"_\\\""
        ),
        ("h:99999", "UP", "endpoint value: \\\"99999\\\" is not a valid port (0 to 65535)"),
        ("h:80", "STARTING", "status is STARTING, and only UP instances resolve"),
    ])
    func unresolvableInstancesHaveAReason(value: String, status: String, reason: String) async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", value, #","status":"\#(status)""#)
        let text = await fixture.sendRequest(.get, "/api/v1/instances?service_name=web&fields=dns").text
        #expect(text.contains(#""dns":false,"dns_reason":"\#(reason)"}"#))
    }

    @Test func servicesListEveryStatusUnlessFiltered() async throws {
        let fixture = try await filled()
        #expect(await fixture.sendRequest(.get, "/api/v1/services?x=%zz").text == #"{"services":["api","web"]}"#)
        for (query, count) in [("", 4), ("status=", 4), ("x=%zz", 4), ("status=UP", 2), ("status=up&tags=NoSQL", 1)] {
            let web = await fixture.sendRequest(.get, "/api/v1/services/web?\(query)").text
            #expect(web.ranges(of: #""id":"#).count == count, "\(query)")
        }
        let none = await fixture.sendRequest(.get, "/api/v1/services/none")
        #expect(none.status == .notFound)
        #expect(none.error == "Failed to enumerate service names")
    }

    @Test func namesInPathsAreDecoded() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("a/b é%", "x")
        #expect(await fixture.sendRequest(.get, "/api/v1/services/a%2Fb%20%C3%A9%25").status == .ok)
    }

    @Test func stringsAreComparedByBytes() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("\u{e9}", "x")
        #expect(try await fixture.ids("?service_name=%C3%A9").count == 1)
        #expect(try await fixture.ids("?service_name=e%CC%81") == [])
    }
}

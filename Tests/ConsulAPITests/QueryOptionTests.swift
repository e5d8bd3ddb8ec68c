import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Common query options and paths")
struct QueryOptionTests {
    @Test("Each endpoint validates the options that it reads")
    func options() async throws {
        let fixture = try ConsulFixture()
        let statuses: [String: Int] = [
            "kv/a?wait=-1s": 404, "kv/a?wait=5": 400, "kv/a?index=%2B1": 400, "kv/a?cached&consistent": 400,
            "kv/a?max_stale=x": 400, "kv/a?max_stale=1s&consistent": 400, "kv/a?dc=x": 500, "kv/a?ns=default": 400,
            "kv/a?partition=x": 400, "kv/a?partition=default": 404, "agent/services?dc=x&wait=x": 200,
            "agent/service/a?wait=x": 400, "agent/self?ns=x": 200,
        ]
        for (path, status) in statuses {
            #expect(await Int(fixture.send(.get, "/v1/\(path)").status.code) == status, "\(path)")
        }
    }

    @Test("Paths are cleaned with a redirect, except for the IDs at the agent")
    func redirects() async throws {
        let fixture = try ConsulFixture()
        let locations: [String: String?] = [
            "/v1/kv//a?raw": "/v1/kv/a?raw", "/v1/kv/a/../b%20c/": "/v1/kv/b%20c/", "//v1/kv/a": "/v1/kv/a",
            "/v1/kv?recurse": "/v1/kv/?recurse", "/v1/agent/service/http://a": nil, "/v1/nothing": nil,
        ]
        for (target, location) in locations {
            #expect(await fixture.send(.get, target).headers[.location] == location, "\(target)")
        }
        #expect(await fixture.send(.put, "/v1/kv//a", "1").status == .movedPermanently)
        #expect(await fixture.send(.get, "/v1/kv/?keys").status == .notFound)
    }

    @Test("An existing key is not redirected", arguments: ["/a", "x//a", "./a", "x/../a", "a//"])
    func uncleanKey(name: String) async throws {
        let fixture = try ConsulFixture()
        let path = "/v1/kv/\(name)"
        for delete in [path, "\(path)?recurse"] {
            try await fixture.put("/v1/txn", #"[{"KV":{"Verb":"set","Key":"\#(name)"}}]"#)
            try await fixture.put(path, "1")
            #expect(await fixture.send(.get, "\(path)?raw").text == "1")
            #expect(await fixture.send(.get, "\(path)?keys").text == "[\"\(name)\"]")
            #expect(await fixture.send(.delete, delete).text == "true")
            for method in [RequestMethod.get, .put, .delete] {
                #expect(await fixture.send(method, path).status == .movedPermanently)
            }
            #expect(await fixture.send(.get, "/v1/kv/?keys").status == .notFound)
        }
    }

    @Test("OPTIONS and 405 list the allowed methods")
    func methods() async throws {
        let fixture = try ConsulFixture()
        for (method, status) in [(RequestMethod.options, HTTPStatus.ok), (.post, .methodNotAllowed)] {
            let response = await fixture.send(method, "/v1/kv/a")
            #expect(response.status == status && response.headers[.allow] == "OPTIONS,GET,PUT,DELETE")
        }
    }

    @Test("A cached response is used until its data changes")
    func cached() async throws {
        let fixture = try ConsulFixture()
        var results: [String?] = []
        for step in 0..<3 {
            if step == 2 { try await fixture.register(#"{"Name":"web"}"#) }
            results.append(await fixture.send(.get, "/v1/health/service/web?cached").headers[.cacheResult])
        }
        #expect(results == ["MISS", "HIT", "MISS"])
    }
}

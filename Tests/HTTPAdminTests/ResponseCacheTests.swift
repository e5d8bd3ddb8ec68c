import HTTPServer
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport

@Suite("Response cache")
struct ResponseCacheTests {
    private let server: APIFixture

    init() throws { server = try APIFixture() }

    private func key(_ text: String, in namespace: Namespace = .default, gzip: Bool = false) -> ResponseKey {
        let call = HTTPCall(method: .get, target: "/", headers: gzip ? [.acceptEncoding: "gzip"] : [:])
        return ResponseKey([text], of: call, in: namespace)
    }

    private func send(_ method: RequestMethod, _ target: String, _ body: String = "", tag: String? = nil) async
        -> HTTPResponse
    {
        var headers: HTTPFields = [.contentType: "application/json"]
        headers[.ifNoneMatch] = tag
        return await server.router.respond(
            to: HTTPCall(method: method, target: target, headers: headers, body: Array(body.utf8)))
    }

    private func register(_ id: String, status: String = "UP") async {
        let body =
            #"{"service_name":"web","instance_id":"\#(id)","ttl":60,"status":"\#(status)","#
            + #""endpoint":{"type":"tcp","value":"10.0.0.1:80"}}"#
        #expect(await send(.post, "/api/v1/instances", body).status == .created)
    }

    @Test("The cache is limited even for empty responses, and skips one that is too large")
    func limit() {
        let cache = ResponseCache(registry: server.registry, maxBytes: 100_000)
        for number in 0..<1_000 {
            cache.insert(HTTPResponse(status: .ok), for: key("\(number)"), builtFrom: cache.makeSources())
            #expect(cache.counts.bytes <= 100_000 && cache.item(for: key("\(number)"), mayWait: false) != nil)
        }
        #expect(cache.counts.evictions > 900)
        let large = HTTPResponse(status: .ok, body: .bytes(Array(repeating: 0, count: 100_000)))
        cache.insert(large, for: key("large"), builtFrom: cache.makeSources())
        #expect(
            cache.item(for: key("large"), mayWait: true) == nil && cache.item(for: key("999"), mayWait: true) != nil)
    }

    @Test("A response that was built during a change is not used")
    func concurrentChange() async {
        let cache = ResponseCache(registry: server.registry)
        var sources = cache.makeSources()
        await register("a")
        sources.add(.service(.default, "web"))
        cache.insert(HTTPResponse(status: .ok), for: key("a"), builtFrom: sources)
        #expect(cache.item(for: key("a"), mayWait: true) == nil)
    }

    @Test("A response with more than 1,000 leases is not cached")
    func leaseLimit() async throws {
        await register("a")
        let (cache, entry) = (
            ResponseCache(registry: server.registry), server.registry.instances(namespace: .default)[0]
        )
        for count in [1_000, 1_001] {
            var sources = cache.makeSources()
            sources.addLeases(of: Array(repeating: entry, count: count))
            cache.insert(HTTPResponse(status: .ok), for: key("a"), builtFrom: sources)
            #expect((cache.item(for: key("a"), mayWait: true) != nil) == (count == 1_000))
        }
    }

    @Test("Namespaces, scopes, encodings and equivalent spellings have different keys")
    func keys() {
        var keys = [key("\u{e9}"), key("e\u{301}"), key("\u{e9}", in: Namespace("a")), key("\u{e9}", gzip: true)]
        for (services, prefixes) in [(["a"], []), ([], ["a"]), (["a", "b"], []), (["ab"], []), ([], [])] {
            let scope = TokenScope(services: services, keyPrefixes: prefixes, isReadOnly: false)
            let access = ScopedAccess(scope, in: .default, of: server.registry)
            keys.append(ScopedAccess.$current.withValue(access) { key("\u{e9}") })
        }
        #expect(Set(keys).count == keys.count)
    }

    @Test(
        "A heartbeat changes the body but not the ETag",
        arguments: ["/api/v1/services/web", "/api/v1/instances", "/api/v1/instances/a"])
    func entityTags(target: String) async throws {
        await register("a")
        let first = await send(.get, target)
        let tag = try #require(first.headers[.entityTag])
        server.clock.advance(milliseconds: 1_500)
        #expect(await send(.put, "/api/v1/instances/a/heartbeat").status == .ok)
        let second = await send(.get, target)
        #expect(tag.hasPrefix("W/\"") && second.headers[.entityTag] == tag && second.bytes != first.bytes)
        for known in [tag, "*", "\"other\", \(tag.dropFirst(2))"] {
            let response = await send(.get, target, tag: known)
            #expect(response.status == .notModified && response.bytes.isEmpty && response.headers[.entityTag] == tag)
        }
        await register("a", status: "STARTING")
        #expect(await send(.get, target, tag: tag).status == .ok)
    }

    @Test("`?healthy=true` omits instances that are not up or are drained")
    func healthy() async throws {
        for (id, status) in [("a", "UP"), ("b", "STARTING"), ("c", "UP")] { await register(id, status: status) }
        func ids(_ query: String) async throws -> [String] {
            try JSONValue.parse(await send(.get, "/api/v1/services/web" + query).bytes).elements("instances").map {
                $0.text("id")
            }
        }
        #expect(try await ids("?healthy=true") == ["a", "c"])
        #expect(await send(.put, "/api/v1/hosts/10.0.0.1/drain").status.code < 300)
        #expect(try await ids("?other=1&healthy=true") == [])
        #expect(try await ids("?healthy=false") == ["a", "b", "c"])
        let rejection = await send(.get, "/api/v1/services/web?healthy=yes")
        #expect(rejection.status == .badRequest && rejection.headers[.errorDetail]?.contains("true or false") == true)
    }
}

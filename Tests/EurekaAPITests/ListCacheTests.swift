import JSON
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import APISupport
@testable import EurekaAPI
@testable import HTTPServer

@Suite("The cache of the Eureka application list", .timeLimit(.minutes(1)))
struct ListCacheTests {
    private let fixture: EurekaFixture
    private let builds = Counter()

    private final class Counter: Sendable {
        let value = Atomic(0)
    }

    init() throws { fixture = try EurekaFixture() }

    private func makeCache(maxBytes: Int = 1 << 30) -> ListCache {
        ListCache(observing: fixture.registry, clock: fixture.clock.registryClock, maxBytes: maxBytes)
    }

    /// Requests a list of 1,000 instances, whose bytes are the number of its build.
    private func request(
        _ cache: ListCache, _ namespace: Namespace = .default, size: Int = 1, during: () async -> Void = {}
    ) async throws -> HTTPResponse {
        let key = ListCache.Key(namespace: namespace, dialect: .netflix, isXML: false, isCompressed: false)
        return try await cache.response(for: key) { _ in
            let number = UInt8(builds.value.add(1, ordering: .relaxed).newValue)
            await during()
            return (
                HTTPResponse(status: .ok, body: .bytes([UInt8](repeating: number, count: size))), ListPieces(), 1_000
            )
        }
    }

    @Test("A list lasts through heartbeats, until its namespace changes or it expires")
    func lifetime() async throws {
        let cache = makeCache()
        try await fixture.register("web", "i1")
        #expect(try await request(cache).bytes == [1])
        #expect(try await request(cache, Namespace("other")).bytes == [2])
        #expect(await fixture.send(.put, "/eureka/apps/web/i1").status == .ok)
        #expect(try await request(cache).bytes == [1])
        try await fixture.register("web", "i2")
        #expect(try await request(cache).bytes == [3])
        #expect(try await request(cache, Namespace("other")).bytes == [2])
        fixture.clock.advance(milliseconds: 1_000)
        #expect(try await request(cache).bytes == [4])
    }

    @Test("Concurrent requests share one build")
    func sharing() async throws {
        let cache = makeCache()
        try await withThrowingTaskGroup(of: [UInt8].self) { group in
            for _ in 0..<20 { group.addTask { try await request(cache) { await Task.yield() }.bytes } }
            for try await bytes in group { #expect(bytes == [1]) }
        }
    }

    @Test("A list is not reused if an instance changed while it was built")
    func changeDuringBuild() async throws {
        let cache = makeCache()
        _ = try await request(cache) { try? await fixture.register("web", "i1") }
        #expect(try await request(cache).bytes == [2])
    }

    @Test("The list that was used least recently is evicted at the size limit")
    func limit() async throws {
        let cache = makeCache(maxBytes: 25_000)
        var numbers: [UInt8?] = []
        for tenant in ["a", "b", "a", "c", "a", "b"] {
            fixture.clock.advance(milliseconds: 1)
            numbers.append(try await request(cache, Namespace(tenant), size: 10_000).bytes.first)
        }
        #expect(numbers == [1, 2, 1, 3, 1, 4])
    }

    @Test("A large list is streamed completely")
    func streaming() async throws {
        let size = 4 << 20 + 7
        guard case .stream(let produce) = try await request(makeCache(), size: size).body else {
            Issue.record("the list was not streamed")
            return
        }
        let sent = Counter()
        try await produce { sent.value.add($0.count, ordering: .relaxed) }
        #expect(sent.value.load(ordering: .relaxed) == size)
    }

    @Test("Each format, dialect and encoding has its own list")
    func representations() async throws {
        try await fixture.register("web", "i1")
        for _ in 0..<2 {
            #expect(await fixture.send(.get, "/eureka/apps").text.contains("<name>WEB</name>"))
            #expect(try await fixture.json("/eureka/apps").at("applications.application.0.name") == .string("WEB"))
            #expect(try await fixture.json("/api/eureka//v2/apps").at("applications.apps__hashcode") == nil)
            let compressed = await fixture.send(.get, "/eureka/apps", headers: [.acceptEncoding: "gzip"])
            #expect(await compressed.decompressed == fixture.send(.get, "/eureka/apps").bytes)
            #expect(compressed.headers[.contentEncoding] == "gzip")
        }
    }
}

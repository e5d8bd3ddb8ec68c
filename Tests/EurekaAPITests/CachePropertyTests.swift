import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EurekaAPI
@testable import HTTPServer

@Suite("The caches and indexes of the Eureka API", .timeLimit(.minutes(10)))
struct CachePropertyTests {
    private static let apps: [String] = ["ALPHA", "alpha", "Beta", "delta1", "GAMMA", "omega"]
    /// Enough for three pieces of the full list, which then expires after as many milliseconds.
    private static let instanceCount: Int = 600
    private static let formats: [(prefix: String, headers: HTTPFields)] = [
        ("/eureka", [.accept: "application/json", .acceptEncoding: "gzip"]), ("/eureka", [:]),
        ("/api/eureka//v2", [.accept: "application/json"]),
    ]

    private let fixture: EurekaFixture

    init() async throws {
        fixture = try EurekaFixture(hasUncachedAPI: true)
        for number in 0..<Self.instanceCount { try put(number, version: 0) }
    }

    private func app(of number: Int) -> String { Self.apps[number % Self.apps.count] }

    /// Writes an instance whose VIP addresses and status depend on its version. Its ID is in several applications.
    private func put(_ number: Int, version: Int) throws {
        let (app, id): (String, String) = (app(of: number), "i\(number / 4)")
        let body: String = EurekaFixture.body(
            app, id,
            #","vipAddress":"v\#((number + version) % 60),W\#(version % 90 + number / 10)","secureVipAddress":"#
                + #""s\#(number % 70)","status":"\#(version % 3 == 1 ? "DOWN" : "UP")","metadata":{"v":\#(version)}"#)
        let instance: EurekaInstance = try EurekaInstance(parsing: Array(body.utf8), app: app, in: .netflix)
        let key: [UInt8] = fixture.registry.layout.primaryKey(service: app, id: "\(app):\(id)")
        try fixture.registry.apply([
            .put(
                namespace: .default, key: key, value: .registration(instance.registration),
                lease: .own(milliseconds: 90_000))
        ])
    }

    private func expectSame(_ path: String, _ format: Int) async throws {
        let (prefix, headers) = Self.formats[format]
        let cached: HTTPResponse = await fixture.send(.get, prefix + path, headers: headers)
        let uncached: HTTPResponse = await fixture.send(.get, prefix + path, headers: headers, isCached: false)
        let isSame: Bool = cached.status == uncached.status && cached.decompressed == uncached.decompressed
        try #require(isSame, "\(prefix)\(path) in format \(format)")
        #expect(cached.headers[.contentType] == uncached.headers[.contentType])
    }

    @Test("Cached and uncached responses have the same bytes under random changes")
    func randomChanges() async throws {
        var random: SeededRandom = SeededRandom(test: "CachePropertyTests")
        for round in 1...30 * SeededRandom.effort {
            let number: Int = random.below(Self.instanceCount + 40)
            let (app, id): (String, String) = (app(of: number), "i\(number / 4)")
            let format: Int = random.below(Self.formats.count)
            let paths: [String] = [
                "/apps/\(app)", "/vips/v\(number % 60)", "/svips/S\(number % 70)", "/instances/\(id)",
            ]
            // Fills the cache, so that the changes below have to invalidate it.
            for path in paths {
                _ = await fixture.send(.get, Self.formats[format].prefix + path, headers: Self.formats[format].headers)
            }
            switch random.below(7) {
            case 0: _ = await fixture.send(.delete, "/eureka/apps/\(app)/\(id)")
            case 1: _ = await fixture.send(.put, "/eureka/apps/\(app)/\(id)/status?value=OUT_OF_SERVICE")
            case 2: _ = await fixture.send(.put, "/api/v1/instances/\(app):\(id)/drain")
            case 3:
                // The full list may lag behind a heartbeat, so its pieces have to expire first.
                fixture.clock.advance(milliseconds: 1_000)
                _ = await fixture.send(.put, "/eureka/apps/\(app)/\(id)")
            case 4: for other in number..<number + 12 { try put(other, version: round) }
            default: try put(number, version: round)
            }
            for path in paths { try await expectSame(path, format) }
            // The full list's `versions__delta` moves only with a change of an instance.
            try put(random.below(Self.instanceCount), version: -round)
            try await expectSame("/apps", format)
            if round % 6 == 0 { try await expectSame("/apps/delta", 0) }
        }
        #expect(fixture.metric("regdns_eureka_index_builds_total") < 12)
        #expect(fixture.metric("regdns_eureka_index_overflows_total") == 0)
    }

    @Test("A small application, which is encoded on the event loop, shows every change and heartbeat")
    func smallApplication() async throws {
        for step in 0..<12 {
            try await fixture.register(["SMALL", "Small"][step % 2], "s\(step % 5)", #","metadata":{"v":\#(step)}"#)
            for _ in 0..<2 { try await expectSame("/apps/SMALL", step % Self.formats.count) }
            fixture.clock.advance(milliseconds: 1_000)
            #expect(await fixture.send(.put, "/eureka/apps/small/s\(step % 5)").status == .ok)
            try await expectSame("/apps/SMALL", step % Self.formats.count)
        }
    }

    @Test("After a change, the rest of the full list is reused until its heartbeats are too old")
    func lag() async throws {
        func firstRenewal() async throws -> Int64? {
            let list: HTTPResponse = await fixture.send(.get, "/eureka/apps", headers: Self.formats[0].headers)
            return try JSONValue.parse(list.decompressed)
                .at("applications.application.0.instance.0.leaseInfo.lastRenewalTimestamp")?.int64Value
        }
        let start: Int64 = try #require(try await firstRenewal())
        fixture.clock.advance(milliseconds: 400)
        let first: String = try #require(fixture.registry.instances(namespace: .default).first?.identity?.id)
        try fixture.registry.renew(namespace: .default, id: first)
        try await fixture.register("zeta", "last")
        #expect(try await firstRenewal() == start)
        fixture.clock.advance(milliseconds: 201)
        #expect(try await firstRenewal() == start + 400)
    }

    @Test("An index is built on first use, and dropped when it is no longer read")
    func indexLifetime() async throws {
        #expect(fixture.metric("regdns_eureka_index_bytes") == 0)
        for version in 1...3 {
            try put(0, version: version)
            try await expectSame("/vips/v\(version)", 1)
        }
        #expect(fixture.metric("regdns_eureka_index_bytes") > 0)
        #expect(fixture.metric("regdns_eureka_index_builds_total") == 1)
        for number in 0...Self.instanceCount / 4 { try put(number, version: 4) }
        try await expectSame("/vips/v4", 1)
        #expect(fixture.metric("regdns_eureka_index_builds_total") == 2)
    }

    @Test("Without room for an index, requests scan the instances")
    func indexLimit() async throws {
        #expect(await fixture.send(.get, "/eureka/instances/i7", isCached: false).text.contains("<instanceId>i7<"))
        #expect(fixture.metric("regdns_eureka_index_overflows_total", isCached: false) == 1)
        #expect(fixture.metric("regdns_eureka_index_bytes", isCached: false) == 0)
    }
}

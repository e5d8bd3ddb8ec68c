import Testing

@testable import RegistryStore

struct OriginLimitTests {
    @Test("Beyond the limit on origins, writes still replicate, but every session sends them again", arguments: [2, 6])
    func beyondLimit(origins: Int) throws {
        var limits = RegistryLimits()
        limits.maxOrigins = 3
        let pair = try SyncPair(limits: limits)
        for origin in 1...UInt64(origins) {
            pair.a.registry.merge([
                RemoteOperation(
                    namespace: .default, key: pair.a.key("k\(origin)"),
                    version: Version(hlc: 1, kind: .write, origin: origin, sequence: 1), value: .bytes([1]))
            ])
        }
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.b.keys() == pair.a.keys() && pair.b.keys().count == origins)
        #expect(pair.a.registry.counts().origins == min(origins, 3))
        let repeated = SyncPair.pages(pair.a.registry, to: pair.b.registry).flatMap(\.operations)
        #expect(repeated.isEmpty == (origins <= 3))
    }

    @Test("A crash loop that rewrites the same entry leaves room for other origins")
    func crashLoop() throws {
        var limits = RegistryLimits()
        limits.maxOrigins = 16
        let pair = try SyncPair(limits: limits)
        func write(_ name: String, by origin: UInt64) {
            let version = Version(hlc: origin, kind: .write, origin: origin, sequence: 1)
            pair.a.registry.merge([
                RemoteOperation(namespace: .default, key: pair.a.key(name), version: version, value: .bytes([1]))
            ])
        }
        for run in 1_000..<UInt64(1_100) {
            write("looping", by: run)
            try SyncPair.sync(pair.a.registry, to: pair.b.registry)
            pair.a.registry.forgetOld()
            try SyncPair.sync(pair.b.registry, to: pair.a.registry)
            pair.b.registry.forgetOld()
        }
        write("other", by: 2_000)
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.a.registry.summary() == pair.b.registry.summary() && pair.b.keys().count == 2)
        #expect(SyncPair.pages(pair.a.registry, to: pair.b.registry).flatMap(\.operations).isEmpty)
    }
}

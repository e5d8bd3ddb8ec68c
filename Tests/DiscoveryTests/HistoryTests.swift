import RegdnsTestKit
import Testing

@testable import Discovery
@testable import RegistryStore

/// Random listings, events, failures, restarts and external deletes on three nodes that share a registry.
struct HistoryTests {
    @Test("Each node's entries converge to its last listing without affecting other nodes' entries")
    func randomHistories() throws {
        var random = SeededRandom(test: "catalogs")
        for _ in 0..<60 * SeededRandom.effort { try history(&random) }
    }

    private func history(_ random: inout SeededRandom) throws {
        let fixture = try SourceFixture()
        let nodes = ["a", "b", "c"]
        var cores = Dictionary(uniqueKeysWithValues: nodes.map { ($0, SourceCore(SourceFixture.rules($0))) })
        var lists: [String: [String: SourceReading]] = [:]
        for _ in 0..<random.below(60) {
            let node = nodes[random.below(nodes.count)]
            var core = try #require(cores[node])
            let now = fixture.clock.registryClock.now
            switch random.below(8) {
            case 0, 1:
                let sourceObjects = (0..<random.below(4)).map { ("thing\($0)", some(&random)) }
                lists[node] = Dictionary(uniqueKeysWithValues: sourceObjects)
                core.take(.all(lists[node] ?? [:]), now: now)
            case 2, 3:
                guard lists[node] != nil, core.wanted != nil else { continue }
                let id = "thing\(random.below(4))"
                let sourceObject = random.oneIn(3) ? nil : some(&random)
                lists[node]?[id] = sourceObject
                core.take(.one(id, sourceObject), now: now)
            case 4: _ = core.lose(SourceError("is away"), now: now, random: &random)
            case 5: core = SourceCore(core.rules)
            case 6:
                // A client deletes an entry.
                let entries = fixture.registry.instances(namespace: .default)
                guard !entries.isEmpty else { continue }
                let entry = entries[random.below(entries.count)]
                try fixture.registry.apply([.delete(namespace: .default, key: entry.key)])
            default: fixture.clock.advance(milliseconds: Int64(random.below(600_000)))
            }
            if !random.oneIn(3) { try fixture.settle(&core) }
            cores[node] = core
        }
        try finish(fixture, nodes, &cores, lists, random.seed)
    }

    private func some(_ random: inout SeededRandom) -> SourceReading {
        let texts = (0..<random.below(4)).map { _ in
            "\(["s", "t"][random.below(2)])/\(random.below(8)):\(["x", "y"][random.below(2)])"
        }
        return SourceReading(items: items(texts))
    }

    private func finish(
        _ fixture: SourceFixture, _ nodes: [String], _ cores: inout [String: SourceCore],
        _ lists: [String: [String: SourceReading]], _ seed: UInt64
    ) throws {
        // All nodes reconnect and get enough rounds to converge.
        for _ in 0..<3 {
            for node in nodes {
                var core = try #require(cores[node])
                core.take(.all(lists[node] ?? [:]), now: fixture.clock.registryClock.now)
                try fixture.settle(&core)
                cores[node] = core
            }
        }
        var all: Set<String> = []
        for node in nodes {
            let listed = Set((lists[node] ?? [:]).values.flatMap(\.items).map(\.id))
            let owned = fixture.registry.entries(ownedBy: node, of: "files").compactMap(\.instance?.id)
            #expect(Set(owned) == listed && owned.count == listed.count, "REGDNS_SEED=\(seed), node \(node)")
            all.formUnion(listed)
        }
        let entries = fixture.registry.instances(namespace: .default)
        #expect(Set(entries.compactMap(\.instance?.id)) == all, "REGDNS_SEED=\(seed)")
        #expect(fixture.registry.inconsistency == nil, "REGDNS_SEED=\(seed)")
    }
}

import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Compares bulk removal with removing the same entries one by one.
struct RemovalTests {
    private static let lease = LeaseID(9)

    /// Returns two identical stores with several services, contested IDs, opaque values, all kinds of leases and
    /// earlier removals.
    private func twins(seed: UInt64) throws -> [Fixture] {
        try (0..<2).map { _ in
            var random = SeededRandom(seed: seed)
            let fixture = try Fixture()
            if random.below(2) == 0 { fixture.registry.startReplicating() }
            _ = try fixture.registry.grantLease(id: Self.lease, milliseconds: 50_000)
            for _ in 0..<(50 + random.below(800)) {
                let number = random.below(400)
                let leases: [LeaseRequest] = [.permanent, .own(milliseconds: 9_000), .shared(Self.lease)]
                let lease = leases[random.below(3)]
                switch random.below(8) {
                case 0: try fixture.delete(fixture.key("s1/k\(number)"))
                case 1: try fixture.put(Array("/other/\(number)".utf8), "v", lease: lease)
                case 2, 3:
                    let service = "s\(random.below(4))"
                    try fixture.register(service, "i\(service)\(number)", lease: lease)
                case 4:
                    let value = #"{"host":"10.0.0.1","service":"s2","id":"i\#(random.below(30))"}"#
                    try fixture.put(fixture.key("s1/k\(number)"), value, lease: lease)
                default: try fixture.put(fixture.key("s1/k\(number)"), #"{"host":"10.0.0.1"}"#, lease: lease)
                }
            }
            return fixture
        }
    }

    private func describe(_ changes: [Change]) -> [String] {
        changes.map { "\($0.kind) \(text($0.key)) \($0.version.sequence) \($0.previous?.indexedID ?? "-")" }
    }

    private func expectEqual(_ twins: [Fixture], _ seed: UInt64) {
        for twin in twins { #expect(twin.inconsistency == nil, "seed \(seed)") }
        #expect(twins[0].registry.contents() == twins[1].registry.contents(), "seed \(seed)")
        let shown = twins.map { twin in
            twin.registry.range(namespace: .default, lower: [], upper: nil).entries.map {
                "\(text($0.key)) \($0.indexedID ?? "-") \($0.lease.map { "\($0)" } ?? "-")"
            }
        }
        #expect(shown[0] == shown[1], "seed \(seed)")
        #expect(twins[0].registry.keys(of: Self.lease).count == twins[1].registry.keys(of: Self.lease).count)
    }

    @Test("A range delete has the same effect as deleting each key", arguments: 0..<40 * SeededRandom.effort)
    func range(round: Int) throws {
        let seed = UInt64(round)
        let twins = try twins(seed: seed)
        var random = SeededRandom(seed: seed)
        let prefixes = ["/", "/other/", "/skydns/", "/skydns/local/skydns/s1/", "/skydns/local/skydns/s1/k1"]
        let prefix = Array(prefixes[random.below(prefixes.count)].utf8)
        let upper = KeyRange(prefix: prefix).upper
        let keys = twins[1].registry.range(namespace: .default, lower: prefix, upper: upper).entries.map(\.key)
        let atOnce = try twins[0].registry.apply([.deleteRange(namespace: .default, lower: prefix, upper: upper)])
        let selector = twins[1].registry.intents(deletingUnseen: .keys(KeyRange(prefix: prefix)), in: .default)
        let oneByOne = try twins[1].registry.apply(selector + keys.map { Intent.delete(namespace: .default, key: $0) })
        #expect(describe(atOnce.changes) == describe(oneByOne.changes), "seed \(seed)")
        expectEqual(twins, seed)
        // Later writes must find the indexes intact.
        for twin in twins {
            for number in 0..<20 { try twin.put(twin.key("s1/k\(number)"), #"{"host":"10.0.0.2"}"#) }
        }
        expectEqual(twins, seed)
    }

    @Test("A range delete is fully rolled back when the batch is rejected", arguments: 0..<20)
    func refused(round: Int) throws {
        let twins = try twins(seed: UInt64(round))
        let refused = refusal {
            try twins[0].registry.apply([
                .deleteRange(namespace: .default, lower: [], upper: nil),
                .put(namespace: .default, key: [], value: .bytes([]), lease: .permanent),
            ])
        }
        #expect(refused != nil)
        let counts = twins.map { twin in
            var counts = twin.registry.contents()
            counts.refusals = 0
            return counts
        }
        #expect(counts[0] == counts[1])
        #expect(twins[0].keys() == twins[1].keys())
        #expect(twins[0].inconsistency == nil)
    }

    @Test("Revoking a lease has the same effect as deleting its keys in order", arguments: 0..<20)
    func revocation(round: Int) throws {
        let seed = UInt64(round)
        let twins = try twins(seed: seed)
        let keys = twins[1].registry.keys(of: Self.lease).map(\.key)
        let revoked = try twins[0].registry.revokeLease(Self.lease)
        let oneByOne = try twins[1].registry.apply(keys.map { .delete(namespace: .default, key: $0) })
        try twins[1].registry.revokeLease(Self.lease)
        #expect(describe(revoked.changes) == describe(oneByOne.changes), "seed \(seed)")
        expectEqual(twins, seed)
    }
}

import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Namespaces: their tenant, kind and encoding.
struct NamespaceTests {
    private static let team = Namespace("team")

    @Test("The encodings of version 0.1 are unchanged")
    func knownTexts() {
        #expect(Namespace.default.text == "default")
        #expect(Self.team.text == "team")
        #expect(Namespace.default.with(.directories).text == "etcd v2 directories")
        for (text, tenant, kind) in [
            ("default", "default", Namespace.Kind.registrations), ("a b/é", "a b/é", .registrations),
            ("etcd v2 directories", "default", .directories),
        ] {
            let namespace = Namespace(text: text)
            #expect(namespace == Namespace(tenant, kind))
            #expect(namespace.tenant == tenant && namespace.kind == kind)
        }
    }

    /// Returns a random name built from fragments of the internal encodings.
    private static func name(_ random: inout SeededRandom) -> String {
        let parts = [
            "etcd v2 directories", "default", "\u{1}", "\u{1}r", "\u{1}d", "\u{1}s", "\u{1}c", "r", "d", "s", "c",
            "team", "\u{301}",
            "e", "\u{e9}",
            "",
        ]
        return (0..<(1 + random.below(3))).map { _ in parts[random.below(parts.count)] }.joined()
    }

    @Test("Each tenant and kind has a unique encoding that round-trips")
    func roundTrip() {
        var random = SeededRandom(test: "namespace texts")
        var written: [[UInt8]: (tenant: [UInt8], kind: Namespace.Kind)] = [:]
        for _ in 0..<5_000 {
            let name = Self.name(&random)
            for kind in Namespace.Kind.allCases {
                let namespace = Namespace(name, kind)
                let read = Namespace(text: namespace.text)
                #expect(read == namespace, "seed \(random.seed)")
                #expect(Array(read.tenant.utf8) == Array(name.utf8) && read.kind == kind, "seed \(random.seed)")
                let first = written.updateValue((Array(name.utf8), kind), forKey: Array(namespace.text.utf8))
                #expect(first.map { $0.tenant == Array(name.utf8) && $0.kind == kind } ?? true, "seed \(random.seed)")
            }
        }
    }

    @Test("A namespace kind from a later version is preserved and has no instances")
    func laterKind() throws {
        let fixture = try Fixture()
        let later = Namespace(text: "\u{1}?team")
        #expect(later.kind == nil && later.tenant == "team" && later != Self.team)
        try fixture.put(fixture.key("web/a"), #"{"host":"10.0.0.1"}"#, namespace: later)
        #expect(fixture.registry.instances(namespace: later).isEmpty)
        #expect(fixture.registry.instances(namespace: Self.team).isEmpty)
    }

    @Test(
        "Invalid tenant names are rejected for keys and for leases",
        arguments: ["", "a\nb", "a\0", "\u{7f}", String(repeating: "n", count: 1025)])
    func badNames(name: String) throws {
        let fixture = try Fixture()
        for error in [
            refusal { try fixture.put([1], "v", namespace: Namespace(name)) },
            refusal { _ = try fixture.registry.grantLease(id: nil, milliseconds: 1000, in: Namespace(name)) },
        ] {
            switch error {
            case .invalid("namespace", _, let expected): #expect(!expected.isEmpty)
            case .limitExceeded("namespace_bytes", 1025, 1024): break
            default: Issue.record("\(String(describing: error))")
            }
        }
        #expect(fixture.registry.counts().entries == 0 && fixture.inconsistency == nil)
    }

    @Test("A tenant is counted once, however many kinds of namespace it uses")
    func counted() throws {
        let fixture = try Fixture()
        try fixture.put([1], "v", namespace: Self.team)
        try fixture.put([1], "v", namespace: Self.team.with(.directories))
        try fixture.put([1], "v", namespace: Namespace.default.with(.directories))
        #expect(fixture.registry.counts().namespaces == 2)
        try fixture.delete([1], namespace: Self.team)
        #expect(fixture.registry.counts().namespaces == 2)
        try fixture.delete([1], namespace: Self.team.with(.directories))
        #expect(fixture.registry.counts().namespaces == 1)
        #expect(fixture.inconsistency == nil)
    }

    // MARK: Leases

    @Test("A lease is visible only to its own tenant")
    func leases() throws {
        let fixture = try Fixture()
        let registry = fixture.registry
        let (mine, other) = (LeaseID(5), LeaseID(6))
        #expect(try registry.grantLease(id: mine, milliseconds: 5000, in: Self.team).namespace == Self.team)
        _ = try registry.grantLease(id: other, milliseconds: 5000)
        #expect(refusal { _ = try registry.grantLease(id: mine, milliseconds: 1) } == .leaseExists(mine))

        #expect(registry.leases(in: Self.team) == [mine] && registry.leases(in: .default) == [other])
        #expect(registry.lease(mine, in: .default) == nil && registry.lease(mine, in: Self.team) != nil)
        for (lease, namespace) in [(mine, Namespace.default), (other, Self.team)] {
            #expect(refusal { _ = try registry.keepAlive(lease, in: namespace) } == .unknownLease(lease))
            #expect(refusal { try registry.revokeLease(lease, in: namespace) } == .unknownLease(lease))
            #expect(
                refusal { try fixture.put([1], "v", lease: .shared(lease), namespace: namespace) }
                    == .unknownLease(lease))
        }
        // Entries in any of a tenant's namespaces can be attached to its leases.
        try fixture.put([1], "v", lease: .shared(mine), namespace: Self.team)
        try fixture.put([1], "v", lease: .shared(mine), namespace: Self.team.with(.directories))
        #expect(try registry.keepAlive(mine, in: Self.team).lengthMilliseconds == 5000)
        #expect(try registry.revokeLease(mine, in: Self.team).changes.count == 2)
        #expect(registry.leases() == [other] && fixture.inconsistency == nil)
        _ = try registry.grantLease(id: mine, milliseconds: 5000)
        #expect(registry.leases(in: .default) == [mine, other])
    }

    @Test("A single-entry lease belongs to its entry's tenant")
    func ownLeases() throws {
        let fixture = try Fixture()
        try fixture.register("web", "a", lease: .own(milliseconds: 5000), namespace: Self.team)
        let lease = try #require(fixture.entry(id: "a", namespace: Self.team)?.lease)
        #expect(refusal { _ = try fixture.registry.keepAlive(lease) } == .unknownLease(lease))
        #expect(try fixture.registry.keepAlive(lease, in: Self.team).namespace == Self.team)
        #expect(fixture.registry.leases(includingOwn: true, in: .default).isEmpty)
        #expect(fixture.registry.leases(includingOwn: true, in: Self.team) == [lease])
    }

    @Test("A peer learns a lease's tenant from its replicated keys")
    func leasesOfOthers() throws {
        let (a, b) = (try Fixture(node: "a", origin: 1), try Fixture(node: "b", origin: 2))
        let lease = try a.registry.grantLease(id: LeaseID(5), milliseconds: 60_000, in: Self.team).id
        let receipt = try a.put([1], "v", lease: .shared(lease), namespace: Self.team)
        let entry = try #require(receipt.changes.first?.current)
        b.registry.merge([
            RemoteOperation(
                namespace: entry.namespace, key: entry.key, version: entry.version, value: entry.putValue,
                lease: .init(id: lease, milliseconds: 60_000, isShared: true, isSuspended: false, ownerNode: "a"))
        ])
        #expect(b.registry.lease(lease, in: Self.team)?.ownerNode == "a")
        #expect(b.registry.lease(lease, in: .default) == nil)
    }

    // MARK: Observers

    @Test("A tenant's observer sees only that tenant's batches until it is removed")
    func observers() throws {
        let fixture = try Fixture()
        try fixture.put([1], "v", namespace: Self.team)
        let observer = RecordingObserver()
        fixture.registry.addObserver(observer, of: Self.team)
        try fixture.put([2], "v")
        try fixture.put([3], "v", namespace: Self.team)
        try fixture.put([4], "v", namespace: Self.team.with(.directories))
        #expect(observer.batches.map { $0.changes.map(\.key) } == [[], [[3]], [[4]]])
        fixture.registry.removeObservers(of: Self.team)
        try fixture.put([5], "v", namespace: Self.team)
        #expect(observer.batches.count == 3)
    }
}

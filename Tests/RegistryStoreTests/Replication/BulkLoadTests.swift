import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Bulk-loading a blank store from a sync session must be equivalent to merging each operation.
struct BulkLoadTests {
    /// What happens between the first page and the last.
    enum Meanwhile: CaseIterable, Sendable {
        case nothing
        /// The sender makes writes, some of them to keys that were already sent.
        case writes
        /// The receiver makes a write of its own before the session ends.
        case ownWrite
        case breaksOff
    }

    /// Makes a random change, covering tenants, contested IDs, both kinds of lease, removals and opaque values.
    private static func change(_ node: Fixture, _ random: inout SeededRandom) throws {
        let namespace = random.oneIn(4) ? Namespace("blue") : .default
        let (number, id) = (random.below(20), "i\(random.below(12))")
        let key = node.key("s\(number % 3)/k\(number)")
        switch random.below(9) {
        case 0, 1: try node.put(key, #"{"host":"10.0.0.\#(number)","port":80}"#, namespace: namespace)
        case 2: try node.put(key, #"{"host":"10.0.0.1","port":80}"#, lease: .own(milliseconds: 9000 + Int64(number)))
        case 3: try node.put(key, random.oneIn(2) ? "{" : "no service", namespace: namespace)
        case 4:
            try put(node, key, naming: id, namespace: namespace)
        case 5, 6:
            try node.register(
                "s\(number % 3)", id, tags: ["t\(number)"],
                lease: random.oneIn(3) ? .suspended(milliseconds: 7000) : .own(milliseconds: 8000), namespace: namespace
            )
        case 7:
            let lease = LeaseID(Int64(1 + random.below(3)))
            _ = try? node.registry.grantLease(id: lease, milliseconds: 60_000)
            try node.put(key, "of many", lease: .shared(lease))
        default: if node.entry(key, namespace: namespace) != nil { try node.delete(key, namespace: namespace) }
        }
        node.clock.advance(milliseconds: Int64(random.below(3)))
    }

    /// Writes an instance whose ID another key may also claim.
    private static func put(
        _ node: Fixture, _ key: [UInt8], naming id: String, namespace: Namespace = .default
    ) throws {
        let instance = InstanceAttributes(service: "s", id: id, endpointType: "tcp", endpoint: "10.0.0.2:1")
        let value = SkyDNSMessage.encode(Registration(host: .none, port: 1, instance: instance))
        try node.put(key, text(value), namespace: namespace)
    }

    private static func content(_ node: Fixture) -> [RemoteOperation] {
        ["default", "blue"].map { Namespace($0) }.flatMap { namespace in
            node.registry.range(namespace: namespace, lower: [], upper: nil).entries.compactMap {
                node.registry.operation(namespace: namespace, key: $0.key)
            }
        }
    }

    private static func identities(_ node: Fixture) -> [InstanceIdentity?] {
        ["default", "blue"].flatMap { tenant in
            node.registry.range(namespace: Namespace(tenant), lower: [], upper: nil).entries.map(\.identity)
        }
    }

    @Test("A bulk-loaded store equals one that merged each operation", arguments: Meanwhile.allCases, 0..<40)
    func equal(meanwhile: Meanwhile, round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let pair = try SyncPair()
        let merging = try Fixture(node: "c", origin: 0xc3, clock: pair.clock)
        merging.registry.startReplicating()
        for _ in 0..<random.below(120) { try Self.change(pair.a, &random) }
        let nodes = [pair.b, merging]
        var sessions = [pair.b.registry.beginSession(mayBuffer: true), merging.registry.beginSession()]
        #expect(sessions[0].bulkLoad != nil && sessions[1].bulkLoad == nil)
        var source = pair.a.registry.openSync(to: sessions[0].context)
        var states = [SyncProgress.State.open, .open]
        let pageSize = 1 + random.below(30)
        while let page = pair.a.registry.nextPage(of: &source, maxOperations: pageSize) {
            if meanwhile == .breaksOff, page.number == 2 { break }
            if meanwhile == .ownWrite, page.number == 1 {
                for node in nodes { try node.put(node.key("own"), "1") }
            }
            for index in nodes.indices {
                states[index] = try nodes[index].registry.receive(page, in: &sessions[index]).state
            }
            if meanwhile == .writes, page.end == nil, page.number < 5 {
                for _ in 0..<4 { try Self.change(pair.a, &random) }
            }
        }
        if states[0] == .open { pair.b.registry.applyBuffered(of: &sessions[0]) }
        #expect(sessions[0].bulkLoad == nil)
        #expect(states[0] == states[1])
        #expect(
            Self.content(pair.b).filter { $0.key != pair.b.key("own") }
                == Self.content(merging).filter { $0.key != pair.b.key("own") })
        #expect(Self.identities(pair.b) == Self.identities(merging))
        for node in nodes { #expect(node.inconsistency == nil) }
        let (filled, merged) = (pair.b.registry.contents(), merging.registry.contents())
        #expect(filled.leases == merged.leases && filled.tombstones == merged.tombstones)
        #expect(filled.skippedValues == merged.skippedValues)
        guard states[0] == .complete, meanwhile != .ownWrite else { return }
        #expect(pair.b.registry.digest() == merging.registry.digest())
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .covered)
        // The loaded store must then replicate normally.
        for _ in 0..<20 { try Self.change(random.oneIn(2) ? pair.a : pair.b, &random) }
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        // A repeated write gets its version only when the conflicting write has arrived.
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.a.registry.digest() == pair.b.registry.digest())
        #expect(pair.b.inconsistency == nil)
    }

    @Test("A bulk load respects the entry limit", arguments: [20, 30])
    func limit(count: Int) throws {
        var limits = RegistryLimits()
        limits.maxEntries = 12
        let (giver, taker) = (try SyncPair().a, try Fixture(limits: limits, node: "b", origin: 0xb2))
        taker.registry.startReplicating()
        // Half of the entries claim the same ID.
        for number in 0..<count {
            try Self.put(giver, giver.key("s/k\(number)"), naming: "i\(number < count / 2 ? 0 : number)")
        }
        var session = taker.registry.beginSession(mayBuffer: true)
        var state = SyncProgress.State.open
        for page in SyncPair.pages(giver.registry, to: taker.registry, size: 7) {
            state = try taker.registry.receive(page, in: &session).state
        }
        let room = limits.remoteEntries
        #expect(taker.registry.counts().entries == min(count, room) && taker.inconsistency == nil)
        #expect(state == (count > room ? .refused(count - room) : .complete))
    }
}

import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import Replication

/// A node amends an entry that the cluster removed so long ago that the tombstone is gone.
struct OrphanedAmendmentTests {
    private let clock = VirtualClock()
    private let key: [UInt8] = [1]

    private func registry(_ origin: UInt64, limits: RegistryLimits = RegistryLimits()) throws -> Registry {
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n\(origin)",
            origin: origin, limits: limits, clock: clock.registryClock)
        registry.startReplicating()
        return registry
    }

    private func sync(_ receiver: Registry, from sender: Registry, isRepair: Bool = false) throws {
        var session = receiver.beginSession(isRepair: isRepair, mayBuffer: true)
        var source = sender.openSync(to: session.context, isRepair: isRepair)
        while let page = sender.nextPage(of: &source) {
            if case .page(_, let read) = try Frame(decoding: Frame(.page(session: 1, page)).encoded()).body {
                try receiver.receive(read, in: &session)
            }
        }
        #expect(receiver.inconsistency == nil)
    }

    private func put(in registry: Registry, lease: LeaseRequest = .permanent) throws {
        try registry.apply([.put(namespace: .default, key: key, value: .bytes([0]), lease: lease)])
    }

    private func amend(to value: [UInt8], in registry: Registry) throws {
        let revision = try #require(registry.entry(namespace: .default, key: key)).modRevision
        try registry.apply([.amend(namespace: .default, key: key, value: .bytes(value), modRevision: revision)])
    }

    private func deleteAndForget(_ key: [UInt8], in registry: Registry) throws {
        try registry.apply([.delete(namespace: .default, key: key)])
        clock.advance(milliseconds: registry.limits.permanentTombstoneMilliseconds + 1)
        registry.forgetOld()
        #expect(registry.counts().tombstones == 0)
    }

    private func value(in registry: Registry) -> [UInt8]? { registry.entry(namespace: .default, key: key)?.storedValue }

    @Test("The entry stays deleted, also if a new node relays the amendment", arguments: [true, false])
    func staysDeleted(isLeased: Bool) throws {
        let (cluster, absent, relay) = (try registry(1), try registry(2), try registry(3))
        try put(in: cluster, lease: isLeased ? .own(milliseconds: 30_000) : .permanent)
        try sync(absent, from: cluster)
        try deleteAndForget(key, in: cluster)
        for number in UInt8(1)...2 { try amend(to: [number], in: absent) }
        try sync(relay, from: absent)
        let revision = cluster.revision
        try sync(cluster, from: relay)
        if !isLeased { try amend(to: [3], in: absent) }
        try sync(cluster, from: absent)
        try sync(absent, from: cluster)
        #expect(cluster.revision == revision && value(in: absent) == nil)
    }

    @Test("A comparison discards an amended entry only if the peer has nothing of it", arguments: [true, false])
    func comparison(isDeleted: Bool) throws {
        let (cluster, absent) = (try registry(1), try registry(2))
        try put(in: cluster)
        try amend(to: [1], in: cluster)
        try sync(absent, from: cluster)
        try deleteAndForget(isDeleted ? key : [2], in: cluster)
        try amend(to: [2], in: absent)
        absent.setRejoining(true)
        try sync(absent, from: cluster, isRepair: true)
        #expect(value(in: absent) == (isDeleted ? nil : [2]))
    }

    @Test("An amended entry that a client wrote at the absent node reaches the cluster")
    func laterWrite() throws {
        let (cluster, absent) = (try registry(1), try registry(2))
        try put(in: cluster)
        try sync(absent, from: cluster)
        try amend(to: [1], in: absent)
        try deleteAndForget(key, in: cluster)
        try put(in: absent)
        try amend(to: [2], in: absent)
        try sync(cluster, from: absent)
        #expect(value(in: cluster) == [2])
    }

    @Test("A client that still renews its lease at the absent node keeps its entry")
    func renewedLease() throws {
        let (cluster, absent) = (try registry(1), try registry(2))
        try put(in: absent, lease: .own(milliseconds: 2 * absent.limits.tombstoneMilliseconds))
        try sync(cluster, from: absent)
        cluster.expire(cluster.leases(ownedBy: "n2").map(\.id), ownedBy: "n2")
        clock.advance(milliseconds: absent.limits.tombstoneMilliseconds + 1)
        cluster.forgetOld()
        #expect(cluster.operation(namespace: .default, key: key) == nil)
        try amend(to: [1], in: absent)
        for _ in 0..<2 {
            try sync(cluster, from: absent)
            try sync(absent, from: cluster)
            #expect(value(in: absent) == [1])
        }
        #expect(value(in: cluster) == [1])
    }

    @Test("A reset retains an entry whose amendment does not fit, so that it is not taken for deleted")
    func fullNode() throws {
        var limits = RegistryLimits()
        limits.maxMemoryBytes = 4_000
        let (cluster, full) = (try registry(1), try registry(2, limits: limits))
        try put(in: cluster)
        try sync(full, from: cluster)
        try deleteAndForget([2], in: cluster)
        let large = [UInt8](repeating: 1, count: 50_000)
        try amend(to: large, in: cluster)
        for _ in 0..<2 { try sync(full, from: cluster) }
        try sync(cluster, from: full)
        #expect(value(in: full) == [0] && value(in: cluster)?.count == large.count)
    }

    @Test("Bases follow the operations as extension 2, and malformed ones are rejected")
    func encoding() throws {
        let write = RemoteOperation(
            namespace: .default, key: key, version: Version(hlc: 1, kind: .write, origin: 1, sequence: 1),
            value: .bytes([]))
        var (amendment, removal) = (write, write)
        amendment.base = Dot(origin: 7, sequence: 9)
        (removal.value, removal.version.kind) = (nil, .delete)
        let (plain, frame) = (Frame(.delta([removal, write])).encoded(), Frame(.delta([removal, amendment])))
        let dot: [UInt8] = [7, 0, 0, 0, 0, 0, 0, 0, 9]
        #expect(frame.encoded() == plain + [2, 10, 1] + dot)
        #expect(try Frame(decoding: frame.encoded()) == frame)
        let malformed: [[UInt8]] = [[], [1], [0] + dot, [2] + dot, Array([[1], dot, [0], dot].joined())]
        for bytes in malformed {
            #expect(throws: FrameError.self) { try Frame(decoding: plain + [2, UInt8(bytes.count)] + bytes) }
        }
    }
}

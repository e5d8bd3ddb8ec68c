import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import Replication

/// Nodes that meet after a long time without a sync.
struct RejoinTests {
    /// Isolates every node for some days, then reconnects them.
    private func isolate(_ net: ReplicatorCluster, days: Int, meanwhile: () throws -> Void = {}) throws {
        #expect(try net.run(atMost: 5_000) { net.areEqual } != nil)
        try net.run(milliseconds: 3_000)
        for number in net.nodes.indices { net.set(number, isUp: false) }
        try meanwhile()
        for _ in 0..<days {
            for node in net.nodes { node.clock.advance(milliseconds: 86_400_000) }
            try net.run(milliseconds: 50)
        }
        for number in net.nodes.indices { net.set(number, isUp: true) }
    }

    @Test("No entries are lost when long-isolated nodes meet each other or an empty node", arguments: [2, 31, 400])
    func keepsEverything(days: Int) throws {
        let net = try ReplicatorCluster(count: 2)
        try net.put("permanent", at: 0, lease: .permanent)
        try net.put("suspended", at: 0, lease: .suspended(milliseconds: 30_000))
        try isolate(net, days: days)
        net[net.add(expectsPeers: true)].clock.advance(milliseconds: Int64(days) * 86_400_000)
        net.updatePeers()
        try net.run(milliseconds: 5_000)
        #expect(net.areEqual)
        #expect(net.shows("permanent", at: 2) && net.shows("suspended", at: 2))
        // The tombstone of the suspended entry would have expired after a day.
        #expect(net[0].replicator.lastRejoin?.mayReviveEntries == true)
        #expect(!net[0].replicator.isRejoining)
    }

    @Test("A granted lease is removed when its last key is discarded, so that its client registers again")
    func endsGrantedLease() throws {
        let net = try ReplicatorCluster(count: 2)
        let lease = try net.registry(0).grantLease(id: nil, milliseconds: 30_000).id
        try net.put("a", at: 0, lease: .shared(lease))
        try isolate(net, days: 2) { net.registry(1).expire([lease], ownedBy: ReplicatorCluster.name(0)) }
        #expect(net.shows("a", at: 0) && !net.shows("a", at: 1))
        try net.run(milliseconds: 2_000)
        #expect(!net.shows("a", at: 0) && net.registry(0).lease(lease) == nil)
    }

    @Test(
        "A long-isolated node discards entries that a peer deleted, once a copy is saved", arguments: [0, 1], [31, 40])
    func discardsDeleted(old: Int, days: Int) throws {
        let net = try ReplicatorCluster(count: 2)
        let canSave = Atomic(false)
        let saved = Mutex<[String]>([])
        net.registry(old).setDiscardHandler { entries in
            guard canSave.load(ordering: .relaxed) else { return false }
            saved.withLock { $0 += entries.compactMap { $0.instance?.id } }
            return true
        }
        for id in ["deleted", "kept"] { try net.put(id, at: old, lease: .permanent) }
        try isolate(net, days: days) {
            // The delete comes from a process that has exited. After 32 days the peer has forgotten even that process.
            let entry = try #require(net.registry(old).entry(namespace: .default, id: "deleted"))
            let version = Version(hlc: entry.version.hlc + 1, kind: .delete, origin: 99, sequence: 1)
            net.registry(1 - old).merge([
                RemoteOperation(namespace: .default, key: entry.key, version: version, value: nil)
            ])
            try net.put("new", at: old, lease: .permanent)
        }
        try net.run(milliseconds: 1_000)
        #expect(net.shows("deleted", at: old))
        canSave.store(true, ordering: .relaxed)
        try net.run(milliseconds: 5_000)
        #expect(net.areEqual)
        #expect(["deleted", "kept", "new"].filter { net.shows($0, at: old) } == ["kept", "new"])
        let copies = saved.withLock { $0 }
        #expect(copies == ["deleted"])
    }
}

import Memberlist
import RegdnsTestKit
import RegistryStore
import Testing

@testable import Replication

@Suite("Replicator")
struct ReplicatorTests {
    @Test("A write, an update and a delete reach all nodes within a second", arguments: [2, 3, 5, 16, 64])
    func spreads(count: Int) throws {
        let net = try ReplicatorCluster(count: count)
        try net.run(milliseconds: 500)
        try net.put("a", at: 0)
        let all = 0..<count
        let seen = try net.run(atMost: 3_000) { all.allSatisfy { net.shows("a", at: $0) } }
        #expect(try #require(seen) <= 1_000)
        try net.put("a", at: count - 1, text: "changed")
        try net.run(milliseconds: 2_000)
        #expect(net.areEqual)
        try net.delete("a", at: 1)
        let gone = try net.run(atMost: 3_000) { all.allSatisfy { !net.shows("a", at: $0) } }
        #expect(try #require(gone) <= 1_000)
        try net.run(milliseconds: 2_000)
        #expect(net.areEqual)
    }

    @Test("A duplicated request cannot make a node skip operations")
    func duplicatedWant() throws {
        let net = try ReplicatorCluster(count: 2)
        let text = String(repeating: "x", count: 100)
        var session = net.registry(1).beginSession()
        let sender = FrameExtension(type: Replicator.senderExtension, bytes: Array("n1".utf8))
        let want = Frame(.want(WantFrame(session: 7, context: session.rows)), extensions: [sender]).encoded()
        var (responder, random) = (net[0].replicator, SeededRandom(seed: 1))
        func pages() throws -> [SyncPage] {
            try responder.step(.message(want), now: net[0].clock.registryClock.now, random: &random).compactMap {
                guard case .send(let bytes, _) = $0, case .page(_, let page) = try Frame(decoding: bytes).body else {
                    return nil
                }
                return page
            }
        }
        for id in 0..<7 { try net.put("i\(id)", at: 0, text: text) }
        let first = try pages()
        try net.put("i0", at: 0, text: "changed")
        let second = try pages()
        try #require(first.count > 1)
        // The other pages of a second response overtake those of the first.
        for page in first.prefix(1) + second.dropFirst() + first.dropFirst() {
            if try net.registry(1).receive(page, in: &session).isComplete { break }
        }
        #expect((0..<7).allSatisfy { net.shows("i\($0)", at: 1) })
    }

    @Test("After a stall, a node does not serve until it has synced with a peer or no peer responds")
    func stall() throws {
        for isCut in [false, true] {
            let net = try ReplicatorCluster(count: 3)
            try net.run(milliseconds: 500)
            try net.put("a", at: 1)
            try net.run(milliseconds: 2_000)
            #expect(net[0].replicator.currentUntil != nil && net.shows("a", at: 0))
            try net.run(milliseconds: 9_000, without: 0) { try net.delete("a", at: 1) }
            if isCut { for other in 1...2 { net.hide(other) } }
            try net.run(milliseconds: ReplicatorCluster.step)
            #expect(net[0].replicator.currentUntil == nil && net[0].replicator.counters.stalls == 1)
            #expect((9_000...9_200).contains(try #require(net[0].replicator.unsyncedPause)))
            let elapsed = try net.run(atMost: 10_000) { net[0].replicator.currentUntil != nil }
            #expect(net[0].replicator.unsyncedPause == 0)
            #expect(net.shows("a", at: 0) == isCut)
            #expect(isCut ? (2_900...3_100).contains(try #require(elapsed)) : try #require(elapsed) <= 500)
        }
    }

    @Test("Anti-entropy recovers operations from lost packets", arguments: [10, 30, 60])
    func loss(percent: Int) throws {
        let net = try ReplicatorCluster(count: 16, seed: 5)
        net.lossPercent = percent
        try net.run(milliseconds: 500)
        for number in 0..<40 { try net.put("i\(number)", at: number % 16) }
        let seen = try net.run(atMost: 20_000) { net.areEqual }
        #expect(try #require(seen) <= (percent <= 30 ? 3_000 : 20_000))
        for node in 0..<16 { for number in 0..<40 { #expect(net.shows("i\(number)", at: node)) } }
    }

    @Test("A burst above the announcement rate limit is replicated by pulls")
    func burst() throws {
        let net = try ReplicatorCluster(count: 5)
        try net.run(milliseconds: 500)
        for number in 0..<3_000 { try net.put("i\(number)", at: 0) }
        let before = net.messageBytes
        let seen = try net.run(atMost: 5_000) { net.areEqual && net.shows("i2999", at: 4) }
        #expect(seen != nil)
        let perSecond = (net.messageBytes - before) * 1_000 / Int(max(seen ?? 1, 1_000))
        // Five nodes at 64 KiB/s each, plus one second of burst and the digests.
        #expect(perSecond < 5 * 2 * 65_536 + 100_000)
        #expect(net.pulls > 0)
    }

    @Test("A value too large for a packet is still replicated")
    func long() throws {
        let net = try ReplicatorCluster(count: 3)
        try net.run(milliseconds: 500)
        try net.put("long", at: 0, text: String(repeating: "x", count: 5_000))
        let seen = try net.run(atMost: 3_000) { (0..<3).allSatisfy { net.shows("long", at: $0) } }
        #expect(seen != nil)
        #expect(net[0].replicator.counters.announcementsTooLong == 1)
    }

    @Test("An idle cluster sends little traffic")
    func idle() throws {
        let net = try ReplicatorCluster(count: 8)
        for number in 0..<8 { try net.put("i\(number)", at: number, lease: .permanent) }
        try net.run(milliseconds: 70_000)
        let before = net.messageBytes
        try net.run(milliseconds: 60_000)
        #expect(net.areEqual)
        let perSecond = (net.messageBytes - before) / 60 / 8
        #expect(perSecond <= 200, "bytes per node per second")
        #expect(net.messageBytes > before)
    }

    @Test("A lone node is ready immediately, after 10 s if it expects peers, and never if it requires some")
    func solo() throws {
        let net = try ReplicatorCluster(count: 1)
        #expect(net[0].replicator.phase == .ready)
        let waiting = net.add(expectsPeers: true)
        let bound = net.add(expectsPeers: true) { $0.minPeers = 1 }
        try net.run(milliseconds: 9_900)
        #expect(net[waiting].replicator.phase == .joining)
        #expect(net[waiting].replicator.notReady != nil)
        try net.run(milliseconds: 200)
        #expect(net[waiting].replicator.phase == .ready)
        #expect(net[bound].replicator.notReady?.contains("0 of 1 required peers") == true)
    }

    @Test("A new node becomes ready after syncing with two peers")
    func bootstrap() throws {
        let net = try ReplicatorCluster(count: 2)
        for number in 0..<2_000 { try net.put("i\(number)", at: number % 2) }
        try net.run(milliseconds: 3_000)
        let new = net.add(expectsPeers: true)
        #expect(net[new].replicator.phase == .joining)
        net.updatePeers()
        let ready = try net.run(atMost: 5_000) { net[new].replicator.phase == .ready }
        #expect(ready != nil)
        #expect(net.shows("i0", at: new) && net.shows("i1999", at: new))
        #expect(net.pulls >= 2)
    }

    @Test("An empty node starts pulling immediately and ignores announcements until the pull completes")
    func filling() throws {
        let net = try ReplicatorCluster(count: 1)
        let new = net.add(expectsPeers: true)
        net.give(.tick, to: new)
        #expect(net[new].replicator.phase == .joining)
        net.updatePeers()
        #expect(net[new].replicator.phase == .syncing && net[new].replicator.counters.pulls == 1)
        try net.put("a", at: 0)
        let key = try #require(net.registry(0).entry(namespace: .default, id: "a")).key
        let operation = try #require(net.registry(0).operation(namespace: .default, key: key))
        let message = ReplicatorEvent.message(Frame(.delta([operation])).encoded())
        net.give(message, to: new)
        #expect(!net.shows("a", at: new))
        net.give(.pulled(id: 1, .complete), to: new)
        #expect(net[new].replicator.phase == .ready)
        net.give(message, to: new)
        #expect(net.shows("a", at: new))
    }

    @Test(
        "New nodes that join together do not become ready by syncing only with each other",
        arguments: 1...8 as ClosedRange<UInt64>)
    func together(seed: UInt64) throws {
        let net = try ReplicatorCluster(count: 1, seed: seed)
        for number in 0..<300 { try net.put("i\(number)", at: 0) }
        try net.run(milliseconds: 1_000)
        let new = (0..<5).map { _ in net.add(expectsPeers: true) }
        net.updatePeers()
        for _ in 0..<200 {
            try net.run(milliseconds: 50)
            net.updatePeers()
            for node in new where net[node].replicator.phase == .ready {
                #expect(
                    net.shows("i0", at: node) && net.shows("i299", at: node), "n\(node) is ready before it has the data"
                )
            }
        }
        #expect(new.allSatisfy { net[$0].replicator.phase == .ready })
    }

    @Test("Heartbeats at another node renew a lease, and without them it expires on all nodes")
    func leases() throws {
        let net = try ReplicatorCluster(count: 3)
        try net.run(milliseconds: 500)
        try net.put("a", at: 0)
        try net.run(milliseconds: 2_000)
        for _ in 0..<10 {
            try net.registry(2).renew(namespace: .default, id: "a")
            try net.run(milliseconds: 10_000)
            for node in 0..<3 { #expect(net.shows("a", at: node)) }
        }
        try net.run(milliseconds: 22_000)
        for node in 0..<3 { #expect(!net.shows("a", at: node)) }
        #expect(net.areEqual)
    }

    @Test("Another node takes over the leases of a failed node")
    func successor() throws {
        let net = try ReplicatorCluster(count: 3)
        try net.run(milliseconds: 500)
        try net.put("kept", at: 0)
        try net.put("lost", at: 0)
        try net.run(milliseconds: 2_000)
        net.set(0, isUp: false)
        for _ in 0..<8 {
            try net.registry(1).renew(namespace: .default, id: "kept")
            try net.run(milliseconds: 10_000)
            #expect(net.shows("kept", at: 1) && net.shows("kept", at: 2))
        }
        #expect(!net.shows("lost", at: 1) && !net.shows("lost", at: 2))
        net.set(0, isUp: true)
        try net.run(milliseconds: 3_000)
        #expect(net.areEqual && net.shows("kept", at: 0) && !net.shows("lost", at: 0))
    }

    @Test("An empty node whose first sync is interrupted does not become ready alone", arguments: [false, true])
    func interruptedFirstSync(peerReturns: Bool) throws {
        let net = try ReplicatorCluster(count: 1)
        try net.put("a", at: 0, lease: .permanent)
        try net.run(milliseconds: 1_000)
        let new = net.add(expectsPeers: true) { $0.initialGaps = [.neverSynced] }
        net.updatePeers()
        net.hide(0)
        try net.run(milliseconds: 1_000)
        net.updatePeers()
        try net.run(milliseconds: 60_000)
        #expect(net[new].replicator.notReady?.contains("--declare-complete") == true)
        if peerReturns { net.set(0, isUp: true) } else { net.give(.declareComplete, to: new) }
        #expect(try net.run(atMost: 10_000) { net[new].replicator.notReady == nil } != nil)
        #expect(net.shows("a", at: new) == peerReturns && !net[new].replicator.hasNeverSynced)
    }

    @Test("A node with more than five seconds of clock skew rejects writes until its clock is corrected")
    func fence() throws {
        let net = try ReplicatorCluster(count: 3)
        try net.run(milliseconds: 5_000)
        net[1].clock.shiftWallClock(milliseconds: 90_000)
        let fenced = try net.run(atMost: 70_000) {
            if case .fence = net[1].replicator.clockVerdict { true } else { false }
        }
        #expect(fenced != nil)
        #expect(throws: RegistryError.self) { try net.put("a", at: 1) }
        try net.put("a", at: 0)
        net[1].clock.shiftWallClock(milliseconds: -90_000)
        #expect(
            try net.run(atMost: 70_000) { net[1].replicator.clockVerdict == .fine } != nil)
        try net.put("b", at: 1)
        try net.run(milliseconds: 3_000)
        #expect(net.areEqual)
    }

    @Test("Both sides converge after a network partition")
    func split() throws {
        let net = try ReplicatorCluster(count: 2)
        try net.run(milliseconds: 500)
        net.set(1, isUp: false)
        try net.put("left", at: 0)
        try net.put("right", at: 1)
        try net.put("both", at: 0, text: "left")
        try net.run(milliseconds: 100)
        try net.put("both", at: 1, text: "right")
        try net.run(milliseconds: 5_000)
        net.set(1, isUp: true)
        let healed = try net.run(atMost: 10_000) { net.areEqual }
        #expect(try #require(healed) <= 3_000)
        for node in 0..<2 { for id in ["left", "right", "both"] { #expect(net.shows(id, at: node)) } }
    }

    @Test("A node knows when a peer has its writes, also while their registries differ", arguments: [false, true])
    func sharedWrites(isBusy: Bool) throws {
        let net = try ReplicatorCluster(count: 2)
        try net.run(milliseconds: 500)
        for number in 0..<2_000 { try net.put("burst\(number)", at: 0) }
        let head = net[0].replicator.ownHead
        var writes = 0
        let waited = try net.run(atMost: 3_000) {
            writes += 1
            if isBusy { try? net.put("other\(writes)", at: 1) }
            return !net[0].replicator.awaitsPeer(upTo: head)
        }
        #expect(waited != nil && (0..<2_000).allSatisfy { net.shows("burst\($0)", at: 1) })
    }

    @Test("A node that left does not expire other nodes' leases, and syncs before becoming ready again")
    func comesBack() throws {
        let net = try ReplicatorCluster(count: 3)
        try net.run(milliseconds: 500)
        try net.put("mine", at: 0)
        try net.put("renewed", at: 1)
        try net.put("removed", at: 1)
        try net.put("silent", at: 2)
        try net.run(milliseconds: 2_000)
        net.give(.leaving, to: 0)
        net.set(0, isUp: false)
        for id in ["new0", "new1"] { try net.put(id, at: 1, lease: .permanent) }
        try net.delete("removed", at: 2)
        try net.put("alone", at: 0)
        // Longer than any lease plus its grace period.
        for _ in 0..<12 {
            for id in ["mine", "alone"] { try net.registry(0).renew(namespace: .default, id: id) }
            try net.registry(1).renew(namespace: .default, id: "renewed")
            try net.run(milliseconds: 10_000)
            for id in ["mine", "alone", "renewed", "removed", "silent"] { #expect(net.shows(id, at: 0), "\(id)") }
        }
        #expect(net[0].replicator.phase == .ready, "the isolated node continues to serve")
        #expect(!net.shows("mine", at: 1) && !net.shows("silent", at: 1))

        net.set(0, isUp: true)
        #expect(net[0].replicator.phase == .syncing && net[0].replicator.notReady != nil)
        let ready = try net.run(atMost: 5_000) {
            #expect(net.shows("renewed", at: 1) && net.shows("renewed", at: 2), "the renewed lease never expires")
            return net[0].replicator.phase == .ready
        }
        #expect(ready != nil)
        #expect(net.shows("new0", at: 0) && net.shows("new1", at: 0))
        #expect(!net.shows("removed", at: 0) && !net.shows("silent", at: 0))
        try net.run(milliseconds: 3_000)
        for node in 0..<3 {
            for id in ["mine", "alone", "renewed"] { #expect(net.shows(id, at: node), "\(id) at \(node)") }
        }
        #expect(net.areEqual)
        // Later membership changes do not affect readiness.
        net.set(2, isUp: false)
        net.set(2, isUp: true)
        #expect(net[0].replicator.phase == .ready)
    }

    @Test("A node that left stays ready while alone, and waits for the minimum number of peers on rejoining")
    func comesBackTooFew() throws {
        let net = try ReplicatorCluster(count: 3) { $0.minPeers = 2 }
        #expect(try net.run(atMost: 3_000) { (0..<3).allSatisfy { net[$0].replicator.phase == .ready } } != nil)
        net.give(.leaving, to: 0)
        net.set(0, isUp: false)
        try net.run(milliseconds: 60_000)
        #expect(net[0].replicator.phase == .ready)
        net.set(2, isUp: false)
        net.set(0, isUp: true)
        try net.run(milliseconds: 30_000)
        #expect(net[0].replicator.notReady?.contains("1 of 2 required peers") == true)
        net.set(2, isUp: true)
        #expect(try net.run(atMost: 5_000) { net[0].replicator.phase == .ready } != nil)
    }

    @Test("Malformed frames, unknown senders and unknown kinds are counted and ignored")
    func strangers() throws {
        let net = try ReplicatorCluster(count: 2)
        let digest = DigestFrame(clock: 0, summary: ReplicaSummary(context: 1, entries: 1))
        net.give(.message([]), to: 0)
        net.give(.message([0xd0, 0x70, 1]), to: 0)
        net.give(.message(Frame(.unknown(kind: 99, [1])).encoded()), to: 0)
        net.give(.message(Frame(.digest(digest)).encoded()), to: 0)
        let stranger = FrameExtension(type: Replicator.senderExtension, bytes: Array("nobody".utf8))
        net.give(.message(Frame(.digest(digest), extensions: [stranger]).encoded()), to: 0)
        let counters = net[0].replicator.counters
        #expect(counters.badFrames == 1)
        #expect(counters.unknownVersions == 1)
        #expect(counters.unknownKinds == 1)
        #expect(counters.strangers == 2)
    }

    @Test("A divergence is repaired however many packets a digest takes", arguments: [1, 34, 35, 68, 250])
    func divergence(origins: Int) throws {
        let net = try ReplicatorCluster(count: 2)
        try net.put("a", at: 0, lease: .permanent)
        // Both nodes know earlier processes, and n1 wrongly believes that it has seen the write.
        let earlier = (1..<origins).map { SyncOrigin(origin: UInt64($0), head: 1, gaps: [], floor: 0) }
        let unseen = SyncOrigin(origin: net.registry(0).origin, head: 1, gaps: [], floor: 0)
        for number in 0...1 {
            var session = net.registry(number).beginSession()
            var page = SyncPage(number: 0)
            page.opening = .delta
            page.end = .complete(earlier + [unseen])
            try net.registry(number).receive(page, in: &session)
        }
        #expect(net.registry(1).digest().origins.count == origins)
        try net.run(milliseconds: 500)
        #expect(!net.shows("a", at: 1))
        #expect(try net.run(atMost: 5_000) { net.shows("a", at: 1) } != nil)
        #expect(net[1].replicator.counters.repairs == 1 && net.areEqual)
    }

    @Test("A split digest is whole once every part has arrived, in any order and with duplicates")
    func digestParts() {
        let rows = (1...68).map { ReplicaDigest.Origin(origin: $0, head: 1, floor: 0, missing: 0, hash: 0) }
        let summary = ReplicaSummary(context: 1, entries: 2)
        let parts = DigestAssembler.split(rows).map {
            DigestFrame(clock: 5, summary: summary, origins: $0, isPart: true)
        }
        func assemble(_ frames: [DigestFrame], rowCount: Int = 68) -> [ReplicaDigest?] {
            var assembler = DigestAssembler()
            return frames.map { assembler.add($0, from: "n1", rowCount: rowCount) }
        }
        let whole = ReplicaDigest(summary: summary, origins: rows)
        #expect(assemble(parts) == [nil, nil, whole])
        #expect(assemble([parts[2], parts[1], parts[1], parts[0]]) == [nil, nil, nil, whole])
        #expect(assemble(parts, rowCount: 67) == [nil, nil, nil])
        var later = parts[1]
        later.clock += 500
        #expect(assemble([parts[0], later, parts[2]]) == [nil, nil, nil])
    }

    @Test("A dead member's name is free for another address without waiting for a pass of probes")
    func reclaim() {
        let address = GossipAddress(127, 0, 0, 1, port: 7_946)
        let core = GossipSettings(name: "n1", bind: address).core(at: address, overhead: 0)
        #expect(core.reclaimAfter == core.timing.gossipToDead)
    }
}

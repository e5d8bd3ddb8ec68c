import RegdnsTestKit
import Testing

@testable import Memberlist

/// Tests the broadcast queue, the member table and packet assembly.
@Suite struct DisseminationTests {
    static func take(_ queue: inout BroadcastQueue, room: Int = 1_000, limit: Int = 10, count: Int = 127) -> [[UInt8]] {
        var room = room
        return queue.take(room: &room, overhead: 2, limit: limit, count: count)
    }

    // MARK: The queue

    @Test("Messages are ordered by fewest transmissions, then longest, then newest")
    func order() {
        var queue = BroadcastQueue(maxBytes: 1_000)
        queue.insert([1, 1, 1], about: nil)
        #expect(Self.take(&queue) == [[1, 1, 1]])
        queue.insert([2, 2], about: nil)
        queue.insert([3, 3, 3], about: nil)
        queue.insert([4, 4], about: nil)
        #expect(Self.take(&queue) == [[3, 3, 3], [4, 4], [2, 2], [1, 1, 1]])
    }

    @Test("A message that does not fit does not block shorter ones")
    func room() {
        var queue = BroadcastQueue(maxBytes: 1_000)
        queue.insert([UInt8](repeating: 1, count: 50), about: nil)
        queue.insert([2, 2, 2], about: nil)
        var room = 10
        #expect(queue.take(room: &room, overhead: 2, limit: 4, count: 127) == [[2, 2, 2]])
        #expect(room == 5)
        #expect(Self.take(&queue, count: 1) == [[UInt8](repeating: 1, count: 50)])
    }

    @Test("A newer message about a node replaces the older one", arguments: [true, false])
    func replaces(wasSent: Bool) {
        var queue = BroadcastQueue(maxBytes: 1_000)
        queue.insert([1, 1], about: "a")
        queue.insert([9, 9], about: "b")
        if wasSent { _ = Self.take(&queue) }
        queue.insert([2, 2, 2], about: "a")
        #expect(queue.count == 2 && queue.bytes == 5)
        #expect(Self.take(&queue).first == [2, 2, 2])
    }

    @Test("Each message is sent up to the transmit limit", arguments: [1, 4, 8])
    func copies(limit: Int) {
        var queue = BroadcastQueue(maxBytes: 1_000)
        queue.insert([1, 1], about: "a")
        queue.insert([2, 2], about: nil)
        var copies = 0
        while !queue.isEmpty, copies < 100 { copies += Self.take(&queue, limit: limit).count }
        #expect(copies == 2 * limit)
        #expect(!queue.contains("a") && queue.bytes == 0)
    }

    @Test("A full queue evicts the most often transmitted messages")
    func bound() {
        var queue = BroadcastQueue(maxBytes: 10)
        queue.insert([1, 1, 1, 1], about: "a")
        _ = Self.take(&queue)
        queue.insert([2, 2, 2, 2], about: "b")
        queue.insert([3, 3, 3, 3], about: "c")
        #expect(!queue.contains("a") && queue.contains("b") && queue.contains("c"))
        #expect(queue.dropped == 1 && queue.bytes == 8)
        queue.insert([UInt8](repeating: 0, count: 11), about: "d")
        #expect(queue.dropped == 2 && queue.count == 2)
    }

    @Test("The queue's accounting stays consistent under random operations")
    func sums() {
        var random = SeededRandom(test: #function)
        var queue = BroadcastQueue(maxBytes: 2_000)
        var named: Set<NodeName> = []
        for round in 0..<3_000 * SeededRandom.effort {
            if random.oneIn(2) {
                let name = NodeName("n\(random.below(20))")
                let isNamed = random.oneIn(2)
                queue.insert([UInt8](repeating: 0, count: 2 + random.below(100)), about: isNamed ? name : nil)
                if isNamed { named.insert(name) }
            } else {
                var room = random.below(400)
                let before = room
                let taken = queue.take(room: &room, overhead: 2, limit: 3, count: 1 + random.below(20))
                #expect(before - room == taken.reduce(0) { $0 + $1.count + 2 }, "seed \(random.seed), \(round)")
            }
            #expect(queue.bytes <= 2_000, "seed \(random.seed), \(round)")
            #expect(queue.isEmpty == (queue.bytes == 0), "seed \(random.seed), \(round)")
            #expect(named.count { queue.contains($0) } <= queue.count, "seed \(random.seed), \(round)")
        }
    }

    // MARK: The member table

    @Test("The member table stays consistent under random inserts and removals")
    func table() {
        var random = SeededRandom(test: #function)
        var table = MemberTable()
        for round in 0..<500 * SeededRandom.effort {
            let name = NodeName("n\(random.below(60))")
            if table[name] == nil {
                table.insert(
                    Member(
                        name: name, address: CoreFixture.address(name), meta: [], versions: .plain, incarnation: 1,
                        state: .alive, since: 0), &random)
            }
            table.update(name) { $0.incarnation += 1 }
            if random.oneIn(20) {
                let limit = UInt32(random.below(8))
                let dropped = table.pruneAndShuffle(&random) { $0.incarnation < limit }
                #expect(dropped.allSatisfy { table[$0.name] == nil })
            }
            #expect(table.members.allSatisfy { table[$0.name] == $0 }, "seed \(random.seed), \(round)")
            #expect(Set(table.members.map(\.name)).count == table.count, "seed \(random.seed), \(round)")
        }
        let picked = table.pick(5, &random) { $0.incarnation > 0 }
        #expect(Set(picked.map(\.name)).count == min(5, table.count))
    }

    // MARK: Packets

    /// Returns the size of a packet on the wire.
    static func size(_ packet: OutgoingPacket, overhead: Int = 0) throws -> Int {
        var random = SeededRandom(seed: 1)
        let codec = PacketCodec(compresses: false)
        return try codec.encode(packet.messages, checksum: packet.hasChecksum, random: &random).count + overhead
    }

    @Test("Packets are filled but never exceed the size limit", arguments: [0, 29, 100])
    func sizes(overhead: Int) throws {
        var fixture = CoreFixture { $0.packetOverhead = overhead }
        for number in 0..<150 {
            fixture.hear(
                .alive(CoreFixture.alive(NodeName("node-\(number)"), 1, meta: [UInt8](repeating: 1, count: number))))
        }
        for number in 0..<20 { fixture.give(.broadcast([UInt8](repeating: 2, count: 30 * number))) }
        let packets = fixture.run(for: 10_000).packets
        let sizes = try packets.map { try Self.size($0, overhead: overhead) }
        #expect((sizes.max() ?? 0) <= 1_400 && (sizes.max() ?? 0) > 1_300)
        for (packet, size) in zip(packets, sizes) {
            // A single message needs no compound wrapper.
            let saved = packet.messages.count == 1 ? Compound.overhead + Compound.partOverhead : 0
            #expect(packet.room == 1_400 - size - saved)
            #expect(packet.messages.count <= Compound.maxPartsWritten)
        }
    }

    @Test("A packet of many small messages has fewer than 128 parts")
    func parts() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        for number in 0..<300 { fixture.give(.broadcast([UInt8(number & 0xff), UInt8(number >> 8)])) }
        let packets = fixture.run(for: 3_000).packets
        #expect(packets.map(\.messages.count).max() == Compound.maxPartsWritten)
    }

    @Test("Protocol messages are sent before application messages")
    func ownFirst() throws {
        var fixture = CoreFixture()
        fixture.give(.broadcast([UInt8](repeating: 1, count: 600)))
        fixture.know("a")
        let packet = try #require(fixture.run(atMost: 500) { [$0].packets.first })
        let kinds = packet.decoded.map { if case .user = $0 { "user" } else { "own" } }
        #expect(kinds == ["own", "own", "user"])
    }

    @Test("A message one byte too large is rejected, and one that just fits is sent")
    func tooLong() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.run(for: 5_000)
        let most = 1_400 - Checksum.overhead - Compound.overhead - 3
        for count in [most, most + 1] {
            fixture.give(.broadcast([UInt8](repeating: 1, count: count)))
            fixture.give(.send([UInt8](repeating: 2, count: count), to: "a"))
        }
        #expect(fixture.core.counters.messagesTooLong == 2)
        #expect(fixture.run(for: 5_000).packets.contains { $0.messages.first?.count == most + 1 })
        #expect(fixture.core.queues.userMessages == 0)
    }

    @Test("A checksum is added only for known members that support it")
    func checksums() {
        var fixture = CoreFixture()
        fixture.hear(.alive(CoreFixture.alive("new", 1)))
        fixture.hear(.alive(CoreFixture.alive("old", 1, versions: ProtocolVersions(protocolMax: 4))))
        let packets = fixture.run(for: 1_000).packets
        #expect(packets.contains { $0.node == "new" } && packets.contains { $0.node == "old" })
        for packet in packets { #expect(packet.hasChecksum == (packet.node == "new")) }
        let direct = fixture.give(.send([1, 2], to: "new")).packets.first
        #expect(direct?.hasChecksum == true && direct?.decoded.first == .user([1, 2]))
        #expect(fixture.give(.send([1, 2], to: "nobody")).packets.isEmpty)
        #expect(fixture.give(.send([1, 2], to: "me")).packets.isEmpty)
    }

    @Test("Gossip is piggybacked on acks")
    func piggyback() {
        var fixture = CoreFixture()
        fixture.know("a")
        let packet = fixture.hear(.ping(Ping(sequence: 1, node: "me"))).packets.first
        #expect(packet?.decoded.count == 3 && packet?.decoded.first == .ack(Ack(sequence: 1)))
    }

    @Test("Gossip goes to alive, suspect and recently dead members, but not to those that left")
    func targets() {
        var fixture = CoreFixture()
        fixture.know("alive", "suspect", "dead", "left")
        fixture.hear(
            MergeTests.suspect("suspect", 1), MergeTests.dead("dead", 1), MergeTests.dead("left", 1, from: "left"))
        func receivers() -> Set<NodeName> {
            fixture.give(.updateMeta([UInt8(fixture.core.incarnation & 0xff)]))
            return Set(fixture.run(for: 2_500).packets.compactMap { $0.decoded.isEmpty ? nil : $0.node })
        }
        #expect(receivers() == ["alive", "suspect", "dead"])
        fixture.runAnsweringProbes(for: 30_000)
        #expect(!receivers().contains("dead"))
    }

    @Test("Dead and left members are forgotten after a pass over the probe list", arguments: ["me", "x"] as [NodeName])
    func reaping(from: NodeName) {
        var fixture = CoreFixture()
        fixture.know("a", "b", "c")
        fixture.hear(MergeTests.dead("a", 1, from: from == "me" ? "a" : from))
        fixture.runAnsweringProbes(for: 29_000)
        #expect(fixture.core.member("a") != nil)
        fixture.runAnsweringProbes(for: 6_000)
        #expect(fixture.core.member("a") == nil)
        // The member is unknown now, so any incarnation is accepted.
        fixture.hear(.alive(CoreFixture.alive("a", 1)))
        #expect(fixture.state("a") == .alive)
    }

    @Test("The number of members is limited")
    func members() {
        var fixture = CoreFixture { $0.limits.members = 4 }
        fixture.know("a", "b", "c", "d", "e")
        #expect(fixture.core.members.count == 4 && fixture.core.counters.membersBeyondLimit == 2)
    }

    @Test("The numbers of dials and seeds are limited")
    func dials() {
        var fixture = CoreFixture {
            $0.limits.dials = 3
            $0.limits.seeds = 5
        }
        let addresses = (0..<8).map { GossipAddress(10, 4, 4, UInt8($0), port: 1) }
        #expect(fixture.give(.join(addresses)).pushPulls.count == 3)
        #expect(fixture.core.counters.dialsBeyondLimit == 5)
        #expect(fixture.core.candidates.seeds.count == 5 && fixture.core.counters.seedsBeyondLimit == 3)
    }

    @Test("The candidate list retains the most recently seen peers")
    func candidates() {
        var fixture = CoreFixture { $0.limits.candidates = 3 }
        fixture.know("a", "b", "c", "d")
        #expect(fixture.core.candidates.peers.map(\.name) == ["b", "c", "d"])
        fixture.hear(MergeTests.dead("b", 1))
        #expect(fixture.core.candidates.peers.map(\.name) == ["c", "d", "b"])
        fixture.hear(MergeTests.dead("c", 1, from: "c"))
        #expect(fixture.core.candidates.peers.map(\.name) == ["d", "b"])
    }

    @Test("The peer peak covers the last hour")
    func peak() {
        var peak = PeerPeak()
        peak.record(5, now: 0)
        peak.record(3, now: 1_000)
        #expect(peak.count == 5)
        peak.record(2, now: 3_500_000)
        #expect(peak.count == 5)
        peak.record(2, now: 3_900_001)
        #expect(peak.count == 2)
        peak.leave()
        #expect(peak.count == 1)
    }
}

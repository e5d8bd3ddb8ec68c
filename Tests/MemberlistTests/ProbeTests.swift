import RegdnsTestKit
import Testing

@testable import Memberlist

/// Tests a probe from the side of the prober, the target and the indirect helpers.
@Suite struct ProbeTests {
    /// Returns a core that has just started probing one of these peers.
    static func probing(
        _ names: NodeName..., versions: ProtocolVersions = .plain, timing: GossipTiming = .lan
    ) throws -> (fixture: CoreFixture, ping: Ping) {
        var fixture = CoreFixture(timing: timing)
        for name in names { fixture.hear(.alive(CoreFixture.alive(name, 1, versions: versions))) }
        let ping = fixture.run(atMost: 2_000) { effect in [effect].pings.first }
        return (fixture, try #require(ping))
    }

    static func indirect(_ effects: [CoreEffect]) -> [IndirectPing] {
        effects.messages.compactMap { if case .indirectPing(let ping) = $0 { ping } else { nil } }
    }

    static func dials(_ effects: [CoreEffect]) -> [(
        dial: UInt64, ping: Ping, to: GossipAddress, deadline: Milliseconds
    )] {
        effects.compactMap {
            if case .dialPing(let dial, let to, let ping, let deadline) = $0 { (dial, ping, to, deadline) } else { nil }
        }
    }

    @Test("A timely ack ends the probe and improves the health score")
    func acked() throws {
        var (fixture, ping) = try Self.probing("a")
        #expect(ping.node == "a" && ping.source.node == "me")
        #expect(ping.source.replyAddress == CoreFixture.address("me"))
        fixture.core.health = 2
        fixture.run(for: 400)
        fixture.hear(.ack(Ack(sequence: ping.sequence, payload: [1, 2])))
        #expect(fixture.core.health == 1)
        let effects = fixture.run(for: 599)
        #expect(Self.indirect(effects).isEmpty && Self.dials(effects).isEmpty)
        #expect(fixture.state("a") == .alive && fixture.core.counters.failedProbes == 0)
    }

    @Test("An ack's payload is passed to the application")
    func payload() throws {
        var (fixture, ping) = try Self.probing("a")
        #expect(
            fixture.hear(.ack(Ack(sequence: ping.sequence, payload: [1, 2]))).notices == [
                .ackPayload([1, 2], from: "a")
            ])
        // A duplicate ack matches no probe.
        #expect(fixture.hear(.ack(Ack(sequence: ping.sequence, payload: [1, 2]))).notices.isEmpty)
    }

    @Test("Without an ack, indirect pings and a stream ping are tried before the node is suspected")
    func failed() throws {
        var (fixture, ping) = try Self.probing("a")
        fixture.know("b", "c", "d", "e")
        let start = fixture.now
        #expect(Self.indirect(fixture.run(for: 499)).isEmpty)
        let effects = fixture.run(for: 1)
        let requests = Self.indirect(effects)
        #expect(requests.count == 3)
        for request in requests {
            #expect(request.sequence == ping.sequence && request.node == ping.node && request.wantsNack)
            #expect(GossipAddress(ip: request.target, port: request.port) == CoreFixture.address(ping.node))
            #expect(request.source.replyAddress == CoreFixture.address("me"))
        }
        let dial = try #require(Self.dials(effects).first)
        #expect(dial.ping.node == ping.node && dial.ping.sequence == ping.sequence)
        #expect(dial.to == CoreFixture.address(ping.node) && dial.deadline == start + 1_000)
        #expect(fixture.state(ping.node) == .alive)
        fixture.run(for: 499)
        #expect(fixture.state(ping.node) == .alive)
        let end = fixture.run(for: 1)
        #expect(fixture.state(ping.node) == .suspect)
        #expect(end.notices.contains(.suspected(ping.node, by: "me")))
        #expect(fixture.core.counters.failedProbes == 1)
        // Three nacks were expected and none arrived.
        #expect(fixture.core.health == 3)
    }

    @Test("Each nack reduces the health penalty of a failed probe", arguments: [0, 1, 2, 3])
    func nacks(count: Int) throws {
        var (fixture, ping) = try Self.probing("a")
        fixture.know("b", "c", "d", "e")
        fixture.run(for: 500)
        for _ in 0..<count { fixture.hear(.nack(Nack(sequence: ping.sequence))) }
        fixture.hear(.nack(Nack(sequence: ping.sequence &+ 1)))
        fixture.run(for: 500)
        #expect(fixture.state(ping.node) == .suspect)
        #expect(fixture.core.health == 3 - count)
    }

    @Test("A failed probe without helpers worsens the health score by one")
    func alone() throws {
        var (fixture, _) = try Self.probing("a")
        fixture.run(for: 1_000)
        #expect(fixture.core.health == 1)
    }

    @Test("Nacks are not requested from old-protocol helpers, and old-protocol targets get no stream ping")
    func oldProtocol() throws {
        var (fixture, ping) = try Self.probing("a", versions: ProtocolVersions(protocolMax: 2))
        fixture.hear(.alive(CoreFixture.alive("b", 1, versions: ProtocolVersions(protocolMax: 3))))
        let effects = fixture.run(for: 500)
        #expect(Self.indirect(effects).map(\.wantsNack) == [false])
        #expect(Self.dials(effects).isEmpty)
        fixture.run(for: 500)
        #expect(fixture.core.health == 1 && fixture.state(ping.node) == .suspect)
    }

    @Test("An indirect ack completes the probe")
    func indirectAck() throws {
        var (fixture, ping) = try Self.probing("a")
        fixture.know("b")
        fixture.run(for: 900)
        fixture.hear(.ack(Ack(sequence: ping.sequence)))
        fixture.run(for: 200)
        #expect(fixture.core.counters.failedProbes == 0)
    }

    @Test("With a shared clock, every member is probed in a fixed rotation", arguments: [0, 1_234_567])
    func turns(unixOffset: Milliseconds) {
        let names = ["a", "b", "c", "d", "e"] as [NodeName]
        var fixture = CoreFixture { $0.unixOffset = unixOffset }
        for name in names { fixture.know(name) }
        var probed: [NodeName] = []
        for _ in 0..<10 {
            for ping in fixture.run(for: 1_000).pings {
                probed.append(ping.node)
                fixture.hear(.ack(Ack(sequence: ping.sequence)))
            }
        }
        #expect(Array(probed.prefix(5)) == Array(probed.suffix(5)))
        #expect(Set(probed) == Set(names) && probed.count == 10)
    }

    @Test("A helper relays an ack that arrives after its nack")
    func ackAfterNack() throws {
        var fixture = CoreFixture()
        fixture.hear(
            .indirectPing(IndirectPing(sequence: 9, target: [10, 1, 2, 3], port: 8, node: "t", wantsNack: true)))
        #expect(fixture.run(for: 399).messages.isEmpty)
        #expect(fixture.run(for: 1).messages.contains(.nack(Nack(sequence: 9))))
        let sequence = fixture.core.sequence
        #expect(fixture.hear(.ack(Ack(sequence: sequence))).messages.contains(.ack(Ack(sequence: 9))))
    }

    @Test("A late ack is ignored")
    func lateAck() throws {
        var (fixture, ping) = try Self.probing("a")
        fixture.run(for: 1_000)
        fixture.hear(.ack(Ack(sequence: ping.sequence)))
        #expect(fixture.state("a") == .suspect)
    }

    @Test("An ack only over a stream counts as success and is reported", arguments: [true, false])
    func byStream(isAcked: Bool) throws {
        var (fixture, ping) = try Self.probing("a")
        fixture.core.health = 3
        let dial = try #require(Self.dials(fixture.run(for: 500)).first)
        fixture.give(.pingResult(dial: dial.dial, isAcked: isAcked))
        fixture.give(.pingResult(dial: dial.dial + 1, isAcked: true))
        // The deadline was set when the probe began, so the new health score does not extend it.
        let notices = fixture.run(for: 500).notices
        #expect(notices.contains(.reachableByStreamOnly("a")) == isAcked)
        #expect(fixture.state("a") == (isAcked ? .alive : .suspect))
        #expect(fixture.core.health == (isAcked ? 2 : 4))
        #expect(ping.node == "a")
    }

    @Test("An unhealthy node waits longer before a probe fails", arguments: [0, 1, 7])
    func scaled(health: Int) throws {
        var fixture = CoreFixture()
        fixture.core.health = health
        fixture.know("a")
        _ = try #require(fixture.run(atMost: 2_000) { [$0].pings.first })
        fixture.run(for: Milliseconds(health + 1) * 1_000 - 1)
        #expect(fixture.state("a") == .alive)
        fixture.run(for: 1)
        #expect(fixture.state("a") == .suspect)
        #expect(fixture.core.health == min(health + 1, 7))
    }

    @Test("A ping to a suspect includes the suspect message")
    func suspectPing() throws {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: "x")))
        let packet = try #require(
            fixture.run(atMost: 2_000) { effect in
                [effect].packets.first { !$0.decoded.isEmpty && [effect].pings.count == 1 }
            })
        #expect(packet.decoded.count == 2 && packet.hasChecksum && packet.node == "a")
        #expect(packet.decoded.last == .suspect(Accusation(incarnation: 1, node: "a", from: "me")))
    }

    @Test("Each member is probed once per pass, in shuffled order")
    func order() {
        var fixture = CoreFixture()
        fixture.know("a", "b", "c", "d", "e")
        var probed: [NodeName] = []
        for _ in 0..<20 {
            guard let ping = fixture.run(atMost: 3_000, until: { [$0].pings.first }) else { break }
            probed.append(ping.node)
            fixture.hear(.ack(Ack(sequence: ping.sequence)))
        }
        #expect(probed.count == 20)
        // Skip the first pass, which overlaps with learning the members.
        for start in stride(from: 5, to: 20, by: 5) {
            #expect(Set(probed[start..<start + 5]).count == 5)
        }
        #expect(Set(stride(from: 5, to: 20, by: 5).map { Array(probed[$0..<$0 + 5]) }).count > 1)
    }

    @Test("One probe is sent per interval")
    func pace() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.runAnsweringProbes(for: 60_000)
        #expect((59...61).contains(fixture.core.counters.probes))
    }

    // MARK: Responding to probes

    @Test("An ack goes to the ping's reply address, or else to its sender")
    func answers() {
        var fixture = CoreFixture()
        let source = PingSource(address: [10, 5, 5, 5], port: 77, node: "a")
        let cases: [(Ping, GossipAddress?)] = [
            (Ping(sequence: 5, node: "me"), CoreFixture.sender),
            (Ping(sequence: 5, node: ""), CoreFixture.sender),
            (Ping(sequence: 5, node: "me", source: source), GossipAddress(10, 5, 5, 5, port: 77)),
            (Ping(sequence: 5, node: "me", source: PingSource(address: [10, 5, 5, 5])), CoreFixture.sender),
            (Ping(sequence: 5, node: "me", source: PingSource(address: [1], port: 7)), CoreFixture.sender),
            (Ping(sequence: 5, node: "you"), nil),
        ]
        for (ping, address) in cases {
            let packets = fixture.hear(.ping(ping)).packets
            #expect(packets.map(\.address) == (address.map { [$0] } ?? []))
            if address != nil { #expect(packets.first?.decoded.first == .ack(Ack(sequence: 5))) }
        }
    }

    @Test("Acks carry the application's payload, except in the serf dialect", arguments: [Dialect.plain, .serf])
    func ownPayload(dialect: Dialect) {
        var fixture = CoreFixture(dialect: dialect)
        fixture.give(.setAckPayload([4, 5]))
        let ack = fixture.hear(.ping(Ping(sequence: 5, node: "me"))).messages.first
        #expect(ack == .ack(Ack(sequence: 5, payload: dialect == .serf ? nil : [4, 5])))
    }

    // MARK: The member list digest

    /// Returns the ack payload of a core that knows these members.
    static func digest(_ names: [NodeName]) throws -> [UInt8] {
        var fixture = CoreFixture { $0.sharesView = true }
        for name in names { fixture.know(name) }
        guard case .ack(let ack) = fixture.hear(.ping(Ping(sequence: 5, node: "me"))).messages.first else { return [] }
        return try #require(ack.payload)
    }

    @Test("The digest depends on the set of members but not on their order")
    func digests() throws {
        let both = try Self.digest(["a", "b"])
        #expect(both.count == 10 && both.starts(with: [0xd0, 0x01]))
        #expect(try Self.digest(["b", "a"]) == both)
        #expect(try Self.digest(["a"]) != both && Self.digest(["a", "c"]) != both)
    }

    @Test("A different digest triggers a push/pull, with backoff while it brings nothing new")
    func repairsView() throws {
        var fixture = CoreFixture { $0.sharesView = true }
        fixture.know("a", "b")
        var pulls: [Milliseconds] = []
        let end = fixture.now + 60_000
        while fixture.now < end {
            let ping = try #require(fixture.run(atMost: 3_000) { [$0].pings.first })
            let other = try Self.digest(["a", "b", "c"]) + [9]
            let effects = fixture.hear(.ack(Ack(sequence: ping.sequence, payload: other)))
            #expect(
                effects.notices == [.ackPayload([9], from: ping.node)], "the payload is delivered to the application")
            guard let pull = effects.pushPulls.first else { continue }
            #expect(pull.address == CoreFixture.address(ping.node) && !pull.state.join)
            pulls.append(fixture.now)
            fixture.give(.pushPullResult(dial: pull.dial, state: PushPull(join: false, nodes: [])))
        }
        let waits = zip(pulls.dropFirst(), pulls).map { $0 - $1 }
        #expect(waits == [4_000, 8_000, 16_000, 30_000])
        #expect(fixture.core.counters.viewRepairs == pulls.count)
    }

    @Test("No push/pull starts for an equal digest or while the member list is changing")
    func keepsView() throws {
        for (names, settles) in [(["a", "b"], true), (["a", "b", "c"], false)] as [([NodeName], Bool)] {
            var fixture = CoreFixture { $0.sharesView = true }
            fixture.know("a", "b")
            if settles { fixture.run(for: 100) }
            let ping = try #require(fixture.run(atMost: 2_000) { [$0].pings.first })
            if !settles { fixture.hear(.alive(CoreFixture.alive("a", 2))) }
            let effects = fixture.hear(.ack(Ack(sequence: ping.sequence, payload: try Self.digest(names))))
            #expect(effects.pushPulls.isEmpty)
        }
    }

    @Test("A stream ping is acked unless it names another node")
    func streams() {
        var fixture = CoreFixture()
        func answer(_ node: NodeName) -> [CoreEffect] {
            fixture.give(.streamRequest(.ping(Ping(sequence: 6, node: node)), stream: 3, from: CoreFixture.sender))
        }
        #expect(answer("me").contains(.answer(stream: 3, .ack(Ack(sequence: 6)))))
        #expect(answer("").contains(.answer(stream: 3, .ack(Ack(sequence: 6)))))
        #expect(answer("you").contains(.close(stream: 3)))
    }

    @Test(
        "An indirect ping uses the helper's sequence number, and its ack is relayed without a payload",
        arguments: [true, false])
    func relay(wantsNack: Bool) throws {
        var fixture = CoreFixture()
        let requester = PingSource(address: [10, 7, 7, 7], port: 70, node: "q")
        let request = IndirectPing(
            sequence: 99, target: [10, 8, 8, 8], port: 80, node: "t", wantsNack: wantsNack, source: requester)
        let packets = fixture.hear(.indirectPing(request)).packets
        #expect(packets.map(\.address) == [GossipAddress(10, 8, 8, 8, port: 80)])
        let ping = try #require(packets.first.map { [CoreEffect.send($0)].pings.first } ?? nil)
        #expect(ping.node == "t" && ping.source.replyAddress == CoreFixture.address("me"))
        let relayed = fixture.hear(.ack(Ack(sequence: ping.sequence, payload: [1]))).packets
        #expect(relayed.map(\.address) == [GossipAddress(10, 7, 7, 7, port: 70)])
        #expect(relayed.first?.decoded.first == .ack(Ack(sequence: 99)))
        #expect(!fixture.run(for: 1_000).messages.contains(.nack(Nack(sequence: 99))))

        // The next ping gets no ack.
        fixture.hear(.indirectPing(request))
        let silent = fixture.run(for: 499).messages + fixture.run(for: 1).messages
        #expect(silent.contains(.nack(Nack(sequence: 99))) == wantsNack)
        #expect(fixture.hear(.ack(Ack(sequence: ping.sequence &+ 1))).packets.isEmpty, "too late")
    }

    @Test("Indirect pings are limited, and invalid requests are ignored")
    func relayBound() {
        var fixture = CoreFixture { $0.limits.relays = 3 }
        for number in 0..<5 {
            fixture.hear(
                .indirectPing(
                    IndirectPing(sequence: UInt32(number), target: [10, 8, 8, 8], port: 80, node: "t", wantsNack: true))
            )
        }
        #expect(fixture.core.counters.relaysBeyondLimit == 2)
        for (target, port) in [([], 80), ([1, 2, 3], 80), ([1, 2, 3, 4], 0)] as [([UInt8], UInt16)] {
            let request = IndirectPing(sequence: 1, target: target, port: port, node: "t", wantsNack: true)
            #expect(fixture.hear(.indirectPing(request)).packets.isEmpty)
        }
        fixture.run(for: 600)
        #expect(
            !fixture.hear(
                .indirectPing(IndirectPing(sequence: 9, target: [1, 2, 3, 4], port: 8, node: "t", wantsNack: true))
            ).packets.isEmpty)
    }

    // MARK: Stalls

    @Test("A stall extends suspicions instead of ending them")
    func pause() throws {
        var (fixture, _) = try Self.probing("a")
        fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: "x")))
        fixture.stall(for: 60_000)
        fixture.give(.timer)
        #expect(fixture.core.counters.pauses == 1 && fixture.core.health == 1)
        #expect(fixture.state("a") == .suspect, "the suspicion timer resumes after the pause")
        fixture.hear(.alive(CoreFixture.alive("a", 2)))
        #expect(fixture.state("a") == .alive)
        // A short delay is not a stall.
        fixture.stall(for: 100)
        fixture.give(.timer)
        #expect(fixture.core.counters.pauses == 1)
    }
}

import Memberlist
import RegdnsTestKit
import Testing

import struct DNSWire.IPNetwork

/// Tests each merge rule.
@Suite struct MergeTests {
    static func suspect(_ node: NodeName, _ incarnation: UInt32, from: NodeName = "x") -> Message {
        .suspect(Accusation(incarnation: incarnation, node: node, from: from))
    }

    static func dead(_ node: NodeName, _ incarnation: UInt32, from: NodeName = "x") -> Message {
        .dead(Accusation(incarnation: incarnation, node: node, from: from))
    }

    /// Returns a core that knows "a" with incarnation 5 in the given state.
    static func fixture(_ state: NodeState, _ change: (inout CoreSettings) -> Void = { _ in }) -> CoreFixture {
        var fixture = CoreFixture(change)
        fixture.know("b", "c", "d")
        fixture.hear(.alive(CoreFixture.alive("a", 5)))
        switch state {
        case .alive: break
        case .suspect: fixture.hear(suspect("a", 5))
        case .dead: fixture.hear(dead("a", 5))
        case .left: fixture.hear(dead("a", 5, from: "a"))
        }
        return fixture
    }

    // MARK: Alive

    @Test("An alive message for an unknown node adds it, notifies and is gossiped")
    func unknown() {
        var fixture = CoreFixture()
        let effects = fixture.hear(.alive(CoreFixture.alive("a", 1, meta: [1, 2])))
        guard case .joined(let member) = effects.notices.first else {
            Issue.record("not joined")
            return
        }
        #expect(member.name == "a" && member.meta == [1, 2] && member.incarnation == 1)
        fixture.know("b")
        #expect(fixture.gossip().contains(.alive(CoreFixture.alive("a", 1, meta: [1, 2]))))
    }

    @Test(
        "An alive message for a known node is accepted only with a higher incarnation", arguments: NodeState.allCases,
        [4, 5, 6] as [UInt32])
    func known(state: NodeState, incarnation: UInt32) {
        var fixture = Self.fixture(state)
        let effects = fixture.hear(.alive(CoreFixture.alive("a", incarnation, meta: [9])))
        let isTaken = incarnation > 5
        #expect(fixture.state("a") == (isTaken ? .alive : state))
        #expect(fixture.core.member("a")?.meta == (isTaken ? [9] : []))
        let told = effects.notices.map { notice in
            switch notice {
            case .joined: "joined"
            case .updated: "updated"
            default: "other"
            }
        }
        #expect(told == (isTaken ? [state.isDeadOrLeft ? "joined" : "updated"] : []))
        #expect(fixture.core.counters.falseDeaths == (isTaken && state == .dead ? 1 : 0))
        #expect(fixture.gossip().contains(.alive(CoreFixture.alive("a", incarnation, meta: [9]))) == isTaken)
    }

    @Test("An alive message that changes only the incarnation causes no notification")
    func sameAgain() {
        var fixture = Self.fixture(.alive)
        #expect(fixture.hear(.alive(CoreFixture.alive("a", 6))).notices.isEmpty)
    }

    @Test(
        "An alive message from another address is a conflict unless the name is reclaimable",
        arguments: NodeState.allCases, [0, 10_000] as [Milliseconds])
    func otherAddress(state: NodeState, reclaimAfter: Milliseconds) {
        for incarnation in [5, 6] as [UInt32] {
            var fixture = Self.fixture(state) { $0.reclaimAfter = reclaimAfter }
            // Do not advance the clock for a suspect, or its suspicion would time out.
            if state.isDeadOrLeft { fixture.runAnsweringProbes(for: 10_001) }
            let other = GossipAddress(10, 9, 9, 9, port: 7_946)
            let effects = fixture.hear(.alive(CoreFixture.alive("a", incarnation, at: other)))
            let isTaken = state == .left || state == .dead && reclaimAfter > 0
            #expect((fixture.core.member("a")?.address == other) == isTaken)
            #expect(fixture.core.counters.conflicts == (isTaken ? 0 : 1))
            if !isTaken, let member = fixture.core.member("a") {
                #expect(effects.notices == [.conflict(member, other: other)])
            }
        }
    }

    @Test(
        "Invalid alive messages are ignored",
        arguments: [
            CoreFixture.alive("z", 1, versions: nil), CoreFixture.alive("", 1), CoreFixture.alive("z", 0),
            CoreFixture.alive("z", 1, versions: ProtocolVersions(protocolMin: 0)),
            CoreFixture.alive("z", 1, versions: ProtocolVersions(protocolMin: 0, protocolMax: 0)),
            CoreFixture.alive("z", 1, versions: ProtocolVersions(protocolMin: 3, protocolMax: 2)),
            CoreFixture.alive("z", 1, meta: [UInt8](repeating: 0, count: 513)),
            CoreFixture.alive(NodeName(bytes: [UInt8](repeating: 0x61, count: 256)), 1),
            CoreFixture.alive("z", 1, at: GossipAddress(1, 2, 3, 4, port: 0)),
            Alive(incarnation: 1, node: "z", address: [1, 2, 3], port: 1, meta: nil, versions: .plain),
            Alive(incarnation: 1, node: "z", address: nil, port: 1, meta: nil, versions: .plain),
        ])
    func invalid(alive: Alive) {
        var fixture = CoreFixture()
        #expect(fixture.hear(.alive(alive)).notices.isEmpty)
        #expect(fixture.core.members.count == 1)
    }

    @Test("Members outside the allowed networks are ignored")
    func admitted() throws {
        let block = try #require(IPNetwork.parse("10.1.0.0/16"))
        var fixture = CoreFixture { $0.admitted = [block] }
        fixture.hear(.alive(CoreFixture.alive("a", 1)))
        fixture.hear(.alive(CoreFixture.alive("b", 1, at: GossipAddress(10, 2, 0, 1, port: 1))))
        #expect(fixture.core.members.map(\.name) == ["a", "me"])
        #expect(fixture.core.counters.invalidMembers == 1)
        let half = try #require(IPNetwork.parse("10.1.128.0/17"))
        #expect(GossipAddress(10, 1, 200, 1, port: 1).isInside([half]))
        #expect(!GossipAddress(10, 1, 100, 1, port: 1).isInside([half]))
        #expect(GossipAddress(1, 1, 1, 1, port: 1).isInside([try #require(IPNetwork.parse("0.0.0.0/0"))]))
        #expect(!GossipAddress(1, 1, 1, 1, port: 1).isInside([try #require(IPNetwork.parse("::/0"))]))
    }

    // MARK: About this node

    @Test(
        "An alive message about this node is refuted if it is newer or has different metadata",
        arguments: [
            (incarnation: 1, meta: [7], refuted: nil), (incarnation: 1, meta: [8], refuted: 2),
            (incarnation: 0, meta: [8], refuted: nil), (incarnation: 9, meta: [7], refuted: 10),
        ] as [(incarnation: UInt32, meta: [UInt8], refuted: UInt32?)])
    func aboutMe(example: (incarnation: UInt32, meta: [UInt8], refuted: UInt32?)) {
        var fixture = CoreFixture()
        let effects = fixture.hear(.alive(CoreFixture.alive("me", example.incarnation, meta: example.meta)))
        #expect(effects.notices == (example.refuted.map { [.refuted(incarnation: $0)] } ?? []))
        #expect(fixture.core.incarnation == example.refuted ?? 1)
        #expect(fixture.core.member("me")?.meta == [7])
        #expect(fixture.core.health == (example.refuted == nil ? 0 : 1))
    }

    @Test("An alive message about this node at another address is a conflict at any incarnation")
    func impostor() {
        var fixture = CoreFixture()
        let other = GossipAddress(10, 9, 9, 9, port: 1)
        let effects = fixture.hear(.alive(CoreFixture.alive("me", 100, at: other)))
        guard case .conflict(let member, other) = effects.notices.first else {
            Issue.record("no conflict")
            return
        }
        #expect(member.name == "me" && fixture.core.incarnation == 1)
    }

    @Test(
        "Suspect and dead messages about this node are refuted",
        arguments: [suspect("me", 1), dead("me", 1), suspect("me", 7), dead("me", 7)])
    func accused(message: Message) {
        var fixture = CoreFixture()
        fixture.know("a")
        let effects = fixture.hear(message)
        let expected: UInt32 = message == Self.suspect("me", 1) || message == Self.dead("me", 1) ? 2 : 8
        #expect(effects.notices == [.refuted(incarnation: expected)])
        #expect(fixture.state("me") == .alive && fixture.core.health == 1)
        #expect(fixture.gossip().contains(.alive(CoreFixture.alive("me", expected, meta: [7]))))
        // The same accusation is now outdated.
        #expect(fixture.hear(message).notices.isEmpty)
    }

    @Test("An accusation with a huge incarnation does not prevent later refutations")
    func overflow() {
        var fixture = CoreFixture()
        let effects = fixture.hear(Self.suspect("me", .max))
        #expect(effects.notices == [.incarnationRefused(.max), .refuted(incarnation: 2)])
        fixture.hear(Self.suspect("me", 1 << 24))
        #expect(fixture.core.incarnation == 1 << 24 + 1)
        var late = CoreFixture { $0.incarnation = .max }
        late.hear(Self.suspect("me", .max))
        #expect(late.core.incarnation == .max)
    }

    // MARK: Suspect

    @Test(
        "A suspect message affects only live members with the same or a lower incarnation",
        arguments: NodeState.allCases, [4, 5, 6] as [UInt32])
    func suspected(state: NodeState, incarnation: UInt32) {
        var fixture = Self.fixture(state)
        let effects = fixture.hear(Self.suspect("a", incarnation, from: "b"))
        let isNew = state == .alive && incarnation >= 5
        #expect(fixture.state("a") == (isNew ? .suspect : state))
        #expect(effects.notices == (isNew ? [.suspected("a", by: "b")] : []))
        #expect(fixture.incarnation("a") == (isNew ? incarnation : 5))
        let isPassedOn = isNew || state == .suspect && incarnation >= 5
        #expect(fixture.gossip().contains(Self.suspect("a", incarnation, from: "b")) == isPassedOn)
    }

    @Test("Accusations of an unknown node are ignored")
    func suspectUnknown() {
        var fixture = CoreFixture()
        fixture.know("b")
        #expect(fixture.hear(Self.suspect("a", 1), Self.dead("a", 1)).notices.isEmpty)
        #expect(fixture.core.members.count == 2)
    }

    @Test("Surplus confirmations are not gossiped")
    func enoughConfirmations() {
        var fixture = Self.fixture(.suspect)
        for accuser in ["b", "c", "d", "e"] as [NodeName] { fixture.hear(Self.suspect("a", 5, from: accuser)) }
        #expect(!fixture.gossip().contains(Self.suspect("a", 5, from: "d")))
    }

    // MARK: Dead

    @Test(
        "A dead message marks a member as dead, or as left if the member sent it", arguments: NodeState.allCases,
        [4, 5, 6] as [UInt32])
    func died(state: NodeState, incarnation: UInt32) {
        for from in ["x", "a"] as [NodeName] {
            var fixture = Self.fixture(state)
            let effects = fixture.hear(Self.dead("a", incarnation, from: from))
            let isTaken = !state.isDeadOrLeft && incarnation >= 5
            #expect(fixture.state("a") == (isTaken ? (from == "a" ? .left : .dead) : state))
            if isTaken, let member = fixture.core.member("a") {
                #expect(effects.notices == [from == "a" ? .left(member) : .failed(member)])
            } else {
                #expect(effects.notices.isEmpty)
            }
            let isKnown = state == .dead && from == "x" || state == .left && from == "a"
            let isPassedOn = fixture.gossip().contains(Self.dead("a", incarnation, from: from))
            #expect(isPassedOn == (isTaken || isKnown && incarnation == 5))
        }
    }

    @Test("A member that left or died comes back with a higher incarnation", arguments: [NodeState.left, .dead])
    func comesBack(state: NodeState) {
        var fixture = Self.fixture(state)
        fixture.hear(.alive(CoreFixture.alive("a", 6)))
        #expect(fixture.state("a") == .alive)
    }

    // MARK: Metadata

    @Test("Updating the metadata raises the incarnation and is gossiped")
    func updateMeta() {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.give(.updateMeta([1]))
        #expect(fixture.core.incarnation == 2)
        #expect(fixture.gossip().contains(.alive(CoreFixture.alive("me", 2, meta: [1]))))
        fixture.give(.updateMeta([UInt8](repeating: 0, count: 513)))
        #expect(fixture.core.incarnation == 2 && fixture.core.member("me")?.meta == [1])
    }
}

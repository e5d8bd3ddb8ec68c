import Memberlist
import RegdnsTestKit
import Testing

/// Tests graceful leaves and the serf dialect.
@Suite struct LeaveTests {
    static let ownDeath = Message.dead(Accusation(incarnation: 1, node: "me", from: "me"))

    // MARK: Plain

    @Test("A leave is gossiped, then reported")
    func leave() throws {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.run(for: 300)
        #expect(fixture.give(.leave).notices.isEmpty)
        let effects = fixture.run(for: 5_000)
        #expect(effects.messages.count { $0 == Self.ownDeath } == 4, "the usual retransmit count for up to nine nodes")
        #expect(effects.notices == [.leaveDone])
        #expect(fixture.state("me") == .left)
        #expect(fixture.give(.leave).isEmpty)
    }

    @Test("A node without peers leaves immediately")
    func aloneLeave() {
        var fixture = CoreFixture()
        #expect(fixture.give(.leave).notices == [.leaveDone])
    }

    @Test("A leave that cannot be gossiped completes at the timeout")
    func timeout() {
        var fixture = CoreFixture { $0.packetBytes = 10 }
        fixture.know("a")
        fixture.give(.leave)
        #expect(fixture.run(for: 4_900).notices.isEmpty)
        #expect(fixture.run(for: 200).notices == [.leaveDone])
    }

    @Test("A node that left neither refutes nor probes, but still acks pings")
    func afterLeave() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.give(.leave)
        #expect(fixture.hear(.dead(Accusation(incarnation: 1, node: "me", from: "x"))).notices.isEmpty)
        #expect(fixture.hear(.suspect(Accusation(incarnation: 9, node: "me", from: "x"))).notices.isEmpty)
        #expect(fixture.hear(.alive(CoreFixture.alive("me", 9))).notices.isEmpty)
        #expect(fixture.core.incarnation == 1 && fixture.state("me") == .left)
        fixture.run(for: 2_000)
        let probes = fixture.core.counters.probes
        fixture.run(for: 10_000)
        #expect(fixture.core.counters.probes == probes)
        #expect(fixture.hear(.ping(Ping(sequence: 3, node: "me"))).messages.first == .ack(Ack(sequence: 3)))
    }

    @Test(
        "A node that comes back has a higher incarnation, knows no peers and ignores its old leave")
    func resumeMembership() throws {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        #expect(fixture.give(.resumeMembership(meta: [8])).isEmpty, "the node has not left")
        fixture.give(.leave)
        fixture.run(for: 10_000)
        let notices = fixture.give(.resumeMembership(meta: [8])).notices
        let own = try #require(fixture.core.member("me"))
        #expect(own.state == .alive && own.incarnation == 2 && own.meta == [8])
        #expect(notices == [.joined(own)])
        #expect(fixture.core.members == [own], "members known before the leave are dropped as stale")
        #expect(fixture.give(.resumeMembership(meta: [9])).isEmpty)
        // A delayed copy of its own leave message.
        #expect(fixture.hear(Self.ownDeath).notices.isEmpty)
        #expect(fixture.state("me") == .alive)

        let dials = fixture.give(.join([CoreFixture.address("a")])).pushPulls
        #expect(dials.map(\.address) == [CoreFixture.address("a")])
        #expect(dials.first?.state.nodes.map(\.name) == ["me"])
        let answer = PushPull(
            join: true,
            nodes: [
                CoreFixture.node("a", 1), CoreFixture.node("c", 4), CoreFixture.node("b", 1, .left),
                CoreFixture.node("me", 1, .left),
            ],
            userState: [])
        let joined = fixture.give(.pushPullResult(dial: try #require(dials.first?.dial), state: answer)).notices
        #expect(joined.contains(.joinCompleted(CoreFixture.address("a"), isMerged: true)))
        #expect(fixture.state("me") == .alive && fixture.state("a") == .alive && fixture.state("c") == .alive)
        #expect(fixture.core.incarnation == 2)
        let gossiped = fixture.gossip().compactMap { message -> UInt32? in
            if case .alive(let alive) = message, alive.node == "me" { alive.incarnation } else { nil }
        }
        #expect(gossiped.first == 2)
        let probes = fixture.core.counters.probes
        fixture.run(for: 5_000)
        #expect(fixture.core.counters.probes > probes)
        // It can leave again.
        fixture.give(.leave)
        #expect(fixture.run(for: 10_000).notices.contains(.leaveDone))
    }

    @Test("A node that comes back waits 30 s before it redials lost peers")
    func comeBackAlone() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.give(.leave)
        fixture.run(for: 10_000)
        fixture.give(.resumeMembership(meta: []))
        #expect(fixture.run(for: 29_000).pushPulls.isEmpty)
        #expect(!fixture.run(for: 2_000).pushPulls.isEmpty)
    }

    @Test("A node that withdraws sends nothing and can come back")
    func withdraw() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        fixture.give(.withdraw)
        #expect(fixture.state("me") == .left)
        #expect(fixture.run(for: 10_000).messages.isEmpty)
        #expect(fixture.give(.leave).notices.isEmpty)
        fixture.give(.resumeMembership(meta: []))
        #expect(fixture.state("me") == .alive && fixture.core.incarnation == 2)
    }

    @Test("Peers accept a member that left and returns with a higher incarnation")
    func backAtOthers() throws {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "a")))
        #expect(fixture.hear(.alive(CoreFixture.alive("a", 1))).notices.isEmpty)
        let notices = fixture.hear(.alive(CoreFixture.alive("a", 2))).notices
        #expect(notices == [.joined(try #require(fixture.core.member("a")))])
        #expect(fixture.state("a") == .alive)
    }

    @Test("A suspect that leaves is recorded as left")
    func others() throws {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: "x")))
        let notices = fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "a"))).notices
        #expect(fixture.state("a") == .left)
        #expect(notices == [.left(try #require(fixture.core.member("a")))])
    }

    // MARK: serf

    static func serfFixture() -> CoreFixture {
        var fixture = CoreFixture(dialect: .serf)
        for name in ["a", "b"] as [NodeName] { fixture.hear(.alive(CoreFixture.alive(name, 1, versions: .serf))) }
        fixture.run(for: 2_000)
        return fixture
    }

    /// A leave or join intent as serf writes it.
    static func intent(_ type: UInt8, time: UInt8, node: String) -> [UInt8] {
        let key: (String) -> [UInt8] = { [0xa0 | UInt8($0.utf8.count)] + Array($0.utf8) }
        let head: [UInt8] = [type, type == 0 ? 0x83 : 0x82] + key("LTime") + [time] + key("Node") + key(node)
        return head + (type == 0 ? key("Prune") + [0xc2] : [])
    }

    static func users(_ effects: [CoreEffect]) -> [[UInt8]] {
        effects.messages.compactMap { if case .user(let bytes) = $0 { bytes } else { nil } }
    }

    @Test("The serf dialect advertises serf's versions")
    func versions() {
        var fixture = CoreFixture(dialect: .serf)
        fixture.hear(.alive(CoreFixture.alive("a", 1, versions: .serf)))
        let own = fixture.gossip().compactMap { message -> ProtocolVersions? in
            if case .alive(let alive) = message, alive.node == "me" { alive.versions } else { nil }
        }
        #expect(own.first?.bytes == [1, 5, 2, 2, 5, 4])
    }

    @Test("A leave intent has the highest Lamport time, and the leave follows a second later")
    func serfLeave() {
        var fixture = Self.serfFixture()
        fixture.hear(.user(Self.intent(1, time: 40, node: "a")))
        fixture.run(for: 3_000)
        fixture.give(.leave)
        let first = fixture.run(for: 900)
        #expect(Self.users(first).contains(Self.intent(0, time: 41, node: "me")))
        #expect(!first.messages.contains(Self.ownDeath))
        let second = fixture.run(for: 3_000)
        #expect(second.messages.contains(Self.ownDeath) && second.notices.contains(.leaveDone))
    }

    @Test("A node that comes back sends a join intent newer than its leave intent")
    func serfComeBack() {
        var fixture = Self.serfFixture()
        fixture.give(.leave)
        fixture.run(for: 10_000)
        fixture.give(.resumeMembership(meta: []))
        for name in ["a", "b"] as [NodeName] { fixture.hear(.alive(CoreFixture.alive(name, 1, versions: .serf))) }
        let sent = fixture.run(for: 3_000)
        #expect(Self.users(sent).contains(Self.intent(1, time: 2, node: "me")))
        #expect(!Self.users(sent).contains(Self.intent(0, time: 1, node: "me")))
    }

    @Test("serf messages are relayed once", arguments: [0, 1, 3, 4] as [UInt8])
    func relayed(type: UInt8) {
        var fixture = Self.serfFixture()
        let message = Self.intent(type, time: 3, node: "q")
        #expect(fixture.hear(.user(message)).notices.isEmpty)
        fixture.hear(.user(message))
        let copies = Self.users(fixture.run(for: 5_000)).count { $0 == message }
        #expect(copies == 4)
        fixture.hear(.user(message))
        #expect(Self.users(fixture.run(for: 5_000)).isEmpty)
        #expect(fixture.core.counters.relayedUserMessages == 1)
    }

    @Test("A serf push/pull message is dropped, and other user messages go to the application")
    func notRelayed() {
        var fixture = Self.serfFixture()
        #expect(fixture.hear(.user([2, 0x80])).notices.isEmpty)
        #expect(fixture.core.counters.foreignUserMessages == 1)
        for message in [[0xd0, 1, 2], [5, 1], []] as [[UInt8]] {
            #expect(fixture.hear(.user(message)).notices == [.userMessage(message, from: CoreFixture.sender)])
        }
        var plain = CoreFixture()
        plain.know("a")
        let intent = Self.intent(0, time: 3, node: "q")
        #expect(plain.hear(.user(intent)).notices == [.userMessage(intent, from: CoreFixture.sender)])
    }

    @Test("Malformed intents have no effect", arguments: [[0], [0, 0xc1], [1, 0x81, 0xa5]] as [[UInt8]])
    func broken(message: [UInt8]) {
        var fixture = Self.serfFixture()
        #expect(fixture.hear(.user(message)).notices.isEmpty)
    }

    @Test("The set of relayed messages is limited")
    func seen() {
        var fixture = CoreFixture(dialect: .serf) { $0.limits.seenMessages = 3 }
        for number in [1, 2, 3, 4, 4, 2, 1] as [UInt8] { fixture.hear(.user([3, number])) }
        #expect(fixture.core.counters.relayedUserMessages == 5, "the first one is forgotten, the second is not")
    }

    @Test("A leave intent about this node is refuted with a join intent")
    func forcedLeave() {
        var fixture = Self.serfFixture()
        fixture.hear(.user(Self.intent(0, time: 50, node: "me")))
        #expect(Self.users(fixture.run(for: 2_000)).contains(Self.intent(1, time: 51, node: "me")))
    }

    @Test("Force-leave stops dialing a peer that failed so long ago that it is no longer a member")
    func forceLeaveOfForgottenPeer() {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        _ = fixture.run(for: 60_000)
        #expect(fixture.core.member("a") == nil && fixture.core.isForgottenCandidate("a"))
        _ = fixture.give(.forceLeave("a"))
        #expect(fixture.core.candidateAddresses.isEmpty && !fixture.core.isForgottenCandidate("a"))
    }

    @Test("Force-leave marks a dead member as left", arguments: [Dialect.plain, .serf])
    func forceLeave(dialect: Dialect) throws {
        var fixture = dialect == .serf ? Self.serfFixture() : CoreFixture()
        if dialect == .plain { fixture.know("a", "b") }
        #expect(fixture.give(.forceLeave("a")).notices.isEmpty, "a live member cannot be forced to leave")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        let effects = fixture.give(.forceLeave("a"))
        #expect(effects.notices == [.left(try #require(fixture.core.member("a")))] && fixture.state("a") == .left)
        #expect(fixture.give(.forceLeave("a")).notices.isEmpty && fixture.give(.forceLeave("nobody")).notices.isEmpty)
        let later = fixture.run(for: 900)
        #expect(Self.users(later).contains { $0.starts(with: [0, 0x83]) } == (dialect == .serf))
        #expect(fixture.core.candidateAddresses == [CoreFixture.address("b")])
    }

    @Test("A serf leave intent marks a dead member as left")
    func agentForcesLeave() {
        var fixture = Self.serfFixture()
        fixture.hear(.user(Self.intent(0, time: 5, node: "a")))
        #expect(fixture.state("a") != .left, "the member is still alive")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        fixture.hear(.user(Self.intent(0, time: 6, node: "a")))
        #expect(fixture.state("a") == .left)
    }

    @Test(
        "A member that dies after a leave intent counts as left, unless it sent a newer join intent",
        arguments: [nil, 6, 4] as [UInt8?])
    func announced(joinTime: UInt8?) {
        var fixture = Self.serfFixture()
        fixture.hear(.user(Self.intent(0, time: 5, node: "a")))
        if let joinTime { fixture.hear(.user(Self.intent(1, time: joinTime, node: "a"))) }
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        #expect(fixture.state("a") == (joinTime == 6 ? .dead : .left))
        fixture.hear(
            .alive(CoreFixture.alive("a", 2, versions: .serf)), .dead(Accusation(incarnation: 2, node: "a", from: "x")))
        #expect(fixture.state("a") == .dead, "the leave intent applied only to the previous incarnation")
    }

    @Test(
        "User state uses serf's format and carries the application's state", arguments: [[], [1, 2, 3]] as [[UInt8]])
    func userState(own: [UInt8]) throws {
        var fixture = Self.serfFixture()
        fixture.give(.setUserState(own))
        let there = GossipAddress(10, 3, 3, 3, port: 1)
        let request = PushPull(join: false, nodes: [], userState: [])
        let effects = fixture.give(.streamRequest(.pushPull(request), stream: 1, from: there))
        guard case .answer(1, .pushPull(let state)) = effects.first else {
            Issue.record("no answer")
            return
        }
        #expect(state.userState.starts(with: [2, own.isEmpty ? 0x86 : 0x87, 0xaa] + Array("EventLTime".utf8)))
        var other = Self.serfFixture()
        let view = PushPull(join: false, nodes: [], userState: state.userState)
        let notices = other.give(.streamRequest(.pushPull(view), stream: 1, from: there)).notices
        #expect(notices == (own.isEmpty ? [] : [.userState(own, isJoin: false)]))
    }

    @Test("A serf agent's state is parsed and its Lamport clock is witnessed")
    func agentState() throws {
        let vector = try #require(Vector.all.first { $0.name == "serf-push-pull" })
        guard case .pushPull(var view) = try VectorTests.streamMessage(vector) else {
            Issue.record("no push/pull")
            return
        }
        view.nodes = []
        var fixture = Self.serfFixture()
        let there = GossipAddress(10, 3, 3, 3, port: 1)
        #expect(fixture.give(.streamRequest(.pushPull(view), stream: 1, from: there)).notices.isEmpty)
        fixture.give(.leave)
        let users = Self.users(fixture.run(for: 900))
        // The captured agent's LTime.
        let position = try #require(
            view.userState.firstRange(of: Array("\u{a5}LTime".unicodeScalars.map { UInt8($0.value) })))
        let time = view.userState[position.upperBound]
        #expect(users.contains(Self.intent(0, time: time + 1, node: "me")))
    }
}

import RegdnsTestKit
import Testing

@testable import Memberlist

/// Tests push/pull: joining, anti-entropy, version checks and redialling lost peers.
@Suite struct PushPullTests {
    static let there = GossipAddress(10, 3, 3, 3, port: 7_946)

    static func view(_ nodes: PushPullNode..., join: Bool = false, userState: [UInt8] = []) -> PushPull {
        PushPull(join: join, nodes: nodes, userState: userState)
    }

    // MARK: Joining

    @Test("A join sends the local state and merges the peer's")
    func join() throws {
        var fixture = CoreFixture()
        fixture.give(.setUserState([1, 2, 3]))
        let dial = try #require(fixture.give(.join([Self.there])).pushPulls.first)
        #expect(dial.address == Self.there && dial.state.join && dial.state.userState == [1, 2, 3])
        #expect(dial.state.nodes.map(\.name) == ["me"])
        #expect(dial.state.nodes.first?.meta == [7] && dial.state.nodes.first?.versions == .plain)
        let answer = Self.view(
            CoreFixture.node("a", 3), CoreFixture.node("b", 1), CoreFixture.node("gone", 1, .dead),
            CoreFixture.node("left", 1, .left), join: true, userState: [9])
        let effects = fixture.give(.pushPullResult(dial: dial.dial, state: answer))
        #expect(fixture.core.members.map(\.name) == ["a", "b", "me"])
        #expect(effects.notices.contains(.joinCompleted(Self.there, isMerged: true)))
        #expect(effects.notices.contains(.userState([9], isJoin: true)))
        // To close cold-start gaps, two more push/pulls start immediately and the next after two seconds.
        #expect(effects.pushPulls.count == 2 && effects.pushPulls.allSatisfy { !$0.state.join })
        #expect(fixture.give(.pushPullResult(dial: dial.dial, state: answer)).notices.isEmpty, "only once")
    }

    @Test("A join without a response reports failure")
    func unanswered() throws {
        var fixture = CoreFixture()
        let dial = try #require(fixture.give(.join([Self.there])).pushPulls.first)
        let effects = fixture.give(.pushPullResult(dial: dial.dial, state: nil))
        #expect(effects.notices == [.joinCompleted(Self.there, isMerged: false)])
        // A dial also fails if the driver never reports a result.
        fixture.give(.join([Self.there]))
        let late = fixture.run(for: 11_000).notices
        #expect(late.contains(.joinCompleted(Self.there, isMerged: false)))
    }

    @Test("An exchange is a join whose address is not redialled")
    func exchange() throws {
        var fixture = CoreFixture()
        let dial = try #require(fixture.give(.exchange([Self.there, CoreFixture.address("me")])).pushPulls.first)
        #expect(dial.address == Self.there && dial.state.nodes.map(\.name) == ["me"])
        let effects = fixture.give(.pushPullResult(dial: dial.dial, state: nil))
        #expect(effects.notices == [.joinCompleted(Self.there, isMerged: false)])
        #expect(fixture.run(for: 60_000).pushPulls.isEmpty)
    }

    @Test("A state that lists this node's name at another address is a conflict, unless it has left")
    func namesake() throws {
        for state in NodeState.allCases {
            var fixture = CoreFixture()
            var node = CoreFixture.node("me", 3, state)
            node.port = 9
            let effects = fixture.give(.streamRequest(.pushPull(Self.view(node)), stream: 1, from: Self.there))
            let others = effects.notices.compactMap { notice -> UInt16? in
                if case .conflict(let member, let other) = notice, member.name == "me" { other.port } else { nil }
            }
            #expect(others == (state == .left ? [] : [9]), "\(state)")
            #expect(fixture.core.member("me")?.address == CoreFixture.address("me"))
        }
    }

    @Test("Quick pulls continue while they bring new members")
    func quickPulls() throws {
        var fixture = CoreFixture()
        let dial = try #require(fixture.give(.join([Self.there])).pushPulls.first)
        let nodes = [CoreFixture.node("a", 1), CoreFixture.node("b", 1)]
        var pulls = fixture.give(.pushPullResult(dial: dial.dial, state: PushPull(join: true, nodes: nodes))).pushPulls
        let answer = PushPull(join: false, nodes: nodes)
        // Two pulls without new members would end the burst, but the second one here has one.
        fixture.give(.pushPullResult(dial: pulls[0].dial, state: answer))
        fixture.give(.pushPullResult(dial: pulls[1].dial, state: Self.view(CoreFixture.node("c", 1))))
        var times: [Milliseconds] = []
        for _ in 0..<5 {
            let pull = fixture.run(atMost: 2_500) { effect in
                [effect].pushPulls.first { !$0.state.join }
            }
            guard let pull else { break }
            times.append(fixture.now)
            pulls.append(pull)
            fixture.give(.pushPullResult(dial: pull.dial, state: answer))
        }
        #expect(times.count == 2 && times[1] - times[0] == QuickPulls.interval)
    }

    @Test("A push/pull response has the state before the merge and echoes the join flag")
    func answerBeforeMerge() throws {
        var fixture = CoreFixture()
        fixture.know("k")
        let request = Self.view(CoreFixture.node("a", 1), join: true, userState: [5])
        let effects = fixture.give(.streamRequest(.pushPull(request), stream: 4, from: Self.there))
        guard case .answer(4, .pushPull(let state)) = effects.first else {
            Issue.record("no answer")
            return
        }
        #expect(state.join && Set(state.nodes.map(\.name)) == ["me", "k"])
        #expect(fixture.state("a") == .alive)
        #expect(effects.notices.contains(.userState([5], isJoin: true)))
    }

    // MARK: Merging

    @Test("A peer's state updates known members, with dead treated as suspect", arguments: NodeState.allCases)
    func states(state: NodeState) {
        var fixture = CoreFixture()
        fixture.know("a", "b", "c")
        let effects = fixture.give(
            .streamRequest(.pushPull(Self.view(CoreFixture.node("a", 1, state))), stream: 1, from: Self.there))
        let expected: [NodeState: NodeState] = [.alive: .alive, .suspect: .suspect, .dead: .suspect, .left: .left]
        #expect(fixture.state("a") == expected[state])
        if state == .dead || state == .suspect {
            #expect(effects.notices.contains(.suspected("a", by: "me")), "by this node, not by the accuser")
        }
    }

    @Test(
        "A state that lists this node as suspect, dead or left is refuted",
        arguments: [NodeState.suspect, .dead, .left])
    func aboutMe(state: NodeState) {
        var fixture = CoreFixture()
        let view = Self.view(CoreFixture.node("me", 4, state))
        let effects = fixture.give(.streamRequest(.pushPull(view), stream: 1, from: Self.there))
        #expect(effects.notices.contains(.refuted(incarnation: 5)) && fixture.core.incarnation == 5)
    }

    @Test("Entries without versions or a valid state are dropped, and the others are merged")
    func withoutVersions() {
        var fixture = CoreFixture()
        var odd = CoreFixture.node("odd", 1)
        odd.state = nil
        let view = Self.view(CoreFixture.node("bad", 1, versions: nil), CoreFixture.node("good", 1), odd)
        fixture.give(.streamRequest(.pushPull(view), stream: 1, from: Self.there))
        #expect(fixture.core.members.map(\.name) == ["good", "me"])
        #expect(fixture.core.counters.invalidMembers == 2)
    }

    @Test(
        "A state with incompatible versions is rejected",
        arguments: [
            // (protocol min, max, current, delegate min, max, current) and whether it is compatible with 1 5 2 0 0 0.
            ([1, 5, 2, 0, 0, 0], true), ([2, 5, 2, 0, 0, 0], true), ([1, 2, 2, 0, 0, 0], true),
            ([3, 5, 3, 0, 0, 0], false), ([1, 1, 1, 0, 0, 0], false), ([1, 5, 2, 2, 5, 4], false),
            ([1, 5, 2, 0, 4, 0], true), ([1, 5, 2, 0, 4, 1], false), ([1, 5, 6, 0, 0, 0], false),
        ] as [([UInt8], Bool)])
    func versions(bytes: [UInt8], fits: Bool) throws {
        let versions = try #require(ProtocolVersions(bytes: bytes))
        var fixture = CoreFixture()
        let view = Self.view(CoreFixture.node("a", 1, versions: versions), CoreFixture.node("b", 1), userState: [1])
        let effects = fixture.give(.streamRequest(.pushPull(view), stream: 1, from: Self.there))
        guard case .answer = effects.first else {
            Issue.record("an answer comes in any case")
            return
        }
        #expect((fixture.state("b") == .alive) == fits)
        #expect(effects.notices.contains { if case .mergeRefused = $0 { true } else { false } } == !fits)
        #expect(effects.notices.contains { if case .userState = $0 { true } else { false } } == fits)
        #expect(fixture.core.counters.refusedMerges == (fits ? 0 : 1))
        // Dead members are not checked.
        var tolerant = CoreFixture()
        let dead = Self.view(CoreFixture.node("a", 1, .dead, versions: versions), CoreFixture.node("b", 1))
        tolerant.give(.streamRequest(.pushPull(dead), stream: 1, from: Self.there))
        #expect(tolerant.state("b") == .alive)
    }

    @Test("An incompatible member that is already known also blocks a merge")
    func localVersions() {
        var fixture = CoreFixture()
        fixture.hear(.alive(CoreFixture.alive("serf", 1, versions: .serf)))
        fixture.give(.streamRequest(.pushPull(Self.view(CoreFixture.node("a", 1))), stream: 1, from: Self.there))
        #expect(fixture.state("a") == nil && fixture.core.counters.refusedMerges == 1)
        var serf = CoreFixture(dialect: .serf)
        serf.give(
            .streamRequest(.pushPull(Self.view(CoreFixture.node("a", 1, versions: .serf))), stream: 1, from: Self.there)
        )
        #expect(serf.state("a") == .alive)
    }

    @Test("Other stream messages close the stream")
    func others() {
        var fixture = CoreFixture()
        let user = fixture.give(.streamRequest(.user([5, 6]), stream: 2, from: Self.there))
        #expect(user.contains(.close(stream: 2)) && user.notices == [.userMessage([5, 6], from: Self.there)])
        for message in [StreamMessage.ack(Ack(sequence: 1)), .error([1]), .own(type: 208, body: [])] {
            #expect(fixture.give(.streamRequest(message, stream: 2, from: Self.there)).contains(.close(stream: 2)))
        }
    }

    // MARK: Repair

    @Test("Periodic push/pulls run at the configured interval")
    func repair() {
        var fixture = CoreFixture()
        fixture.know("a", "b")
        let before = fixture.core.counters.pushPulls
        fixture.runAnsweringProbes(for: 300_000)
        #expect((9...11).contains(fixture.core.counters.pushPulls - before))
    }

    // MARK: Redialling lost peers

    /// Runs for `time` and returns the candidates dialled, none of which responds.
    static func called(_ fixture: inout CoreFixture, for time: Milliseconds) -> [GossipAddress] {
        fixture.run(for: time).pushPulls.filter(\.state.join).map(\.address)
    }

    @Test("A lone node dials its seeds every five seconds")
    func alone() {
        var fixture = CoreFixture()
        fixture.give(.join([Self.there, CoreFixture.address("me")]))
        let called = Self.called(&fixture, for: 60_000)
        #expect((11...13).contains(called.count) && Set(called) == [Self.there])
    }

    @Test("A lost peer is dialled every five seconds for an hour, then every thirty")
    func lost() {
        // Use slow probes, because the test simulates a whole day.
        var timing = GossipTiming.lan
        (timing.probeInterval, timing.gossipInterval) = (60_000, 60_000)
        var fixture = CoreFixture(timing: timing)
        fixture.know("a", "b")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        fixture.runAnsweringProbes(for: 10_000)
        func calls(_ time: Milliseconds) -> Int {
            let before = fixture.core.counters.pushPulls
            fixture.runAnsweringProbes(for: time)
            return fixture.core.counters.pushPulls - before
        }
        let quick = calls(60_000)
        // Twelve redials and two periodic push/pulls.
        #expect((12...16).contains(quick))
        _ = calls(3_700_000)
        let slow = calls(60_000)
        #expect((3...5).contains(slow))
        // After a day the peer is no longer dialled.
        _ = calls(24 * 3_600_000)
        #expect((19...21).contains(calls(600_000)), "only the periodic repair exchanges remain")
    }

    @Test("A peer that left is not redialled unless it is a seed")
    func leftPeers() {
        var fixture = CoreFixture()
        fixture.know("a", "b", "keep")
        fixture.give(.join([CoreFixture.address("b")]))
        for name in ["a", "b"] as [NodeName] { fixture.hear(.dead(Accusation(incarnation: 1, node: name, from: name))) }
        fixture.runAnsweringProbes(for: 11_000)
        let called = Self.called(&fixture, for: 900)
        #expect(called.allSatisfy { $0 == CoreFixture.address("b") })
    }

    @Test("A candidate that responds brings its peers back")
    func comesBack() throws {
        var fixture = CoreFixture()
        fixture.know("a")
        fixture.hear(.dead(Accusation(incarnation: 1, node: "a", from: "x")))
        let dial = try #require(fixture.run(atMost: 6_000) { [$0].pushPulls.first })
        #expect(dial.address == CoreFixture.address("a"))
        let effects = fixture.give(
            .pushPullResult(dial: dial.dial, state: Self.view(CoreFixture.node("a", 2), CoreFixture.node("b", 1))))
        #expect(fixture.state("a") == .alive && fixture.state("b") == .alive)
        #expect(effects.pushPulls.count == 2, "and the rest of the gaps is closed quickly")
    }
}

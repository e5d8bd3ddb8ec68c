import RegistryStore
import Testing

@testable import Replication

/// Tests `LeaseManager` one event at a time.
struct LeaseManagerTests {
    static func moment(_ milliseconds: Int64) -> Moment {
        Moment(monotonic: milliseconds, unix: 1_700_000_000_000 + milliseconds)
    }

    static func makeManager(
        _ members: [String] = ["a", "b", "c"], node: String = "a", preservation: Preservation? = nil
    ) -> LeaseManager {
        var leaseManager = LeaseManager(LeaseManagerSettings(node: node, preservation: preservation))
        _ = leaseManager.step(.members(members), now: moment(0))
        return leaseManager
    }

    static func heartbeat(_ id: Int64, ownerNode: String, at: Int64 = 0) -> LeaseEvent {
        .heartbeats([ForwardedHeartbeat(id: LeaseID(id), ownerNode: ownerNode, at: at)])
    }

    static func lease(_ id: Int64, ownerNode: String, length: Int64 = 30_000, isSuspended: Bool = false) -> LeaseInfo {
        LeaseInfo(
            id: LeaseID(id), lengthMilliseconds: length, remainingMilliseconds: isSuspended ? nil : length,
            renewedAt: 0, ownerNode: ownerNode, isSuspended: isSuspended)
    }

    static func due(_ ids: ClosedRange<Int64>, service: String? = nil, of count: Int = 0) -> [DueLease] {
        ids.map { DueLease(id: LeaseID($0), namespace: .default, service: service, serviceCount: count) }
    }

    private static func batches(_ effects: [LeaseEffect]) -> [(RenewFrame, String)] {
        effects.compactMap { effect in
            guard case .send(let frame, let target) = effect, case .renew(let batch) = frame.body else { return nil }
            return (batch, target)
        }
    }

    // MARK: Heartbeats

    @Test("Heartbeats are batched every 250 ms, retried after 250, 500 and 1000 ms, and adopted after 2 s")
    func repeats() {
        var leaseManager = Self.makeManager()
        _ = leaseManager.step(.tick, now: Self.moment(0))
        #expect(leaseManager.step(Self.heartbeat(1, ownerNode: "b", at: 100), now: Self.moment(100)).isEmpty)
        _ = leaseManager.step(Self.heartbeat(1, ownerNode: "b", at: 150), now: Self.moment(150))
        _ = leaseManager.step(Self.heartbeat(2, ownerNode: "c", at: 160), now: Self.moment(160))
        var sent: [String: [Int64]] = [:]
        var adopted: [(Int64, [LeaseID])] = []
        for time in stride(from: Int64(200), to: 4000, by: 50) {
            let effects = leaseManager.step(.tick, now: Self.moment(time))
            for (batch, target) in Self.batches(effects) {
                sent[target, default: []].append(time)
                #expect(batch.renewals.count == 1)
                #expect(batch.renewals[0].ageMilliseconds == time - (target == "b" ? 150 : 160))
                #expect(batch.hlc >> 16 == UInt64(1_700_000_000_000 + time))
            }
            for case .adopt(let ids, let peer) in effects {
                adopted.append((time, ids))
                #expect(peer == nil)
            }
        }
        #expect(sent == ["b": [250, 500, 750, 1250], "c": [250, 500, 750, 1250]])
        #expect(adopted.map(\.0) == [2250])
        #expect(adopted.first?.1 == [LeaseID(1), LeaseID(2)])
        #expect(leaseManager.counts.batches == 2)
        #expect(leaseManager.counts.repeats == 6)
        #expect(leaseManager.counts.unanswered == 2)
    }

    /// The state of a heartbeat when the process stalled.
    enum HeartbeatState: CaseIterable { case unsent, unanswered, refused }

    @Test(
        "After a stall, a lease is adopted only if the earlier heartbeat would still keep it alive",
        arguments: [(4_000, 3_900, true), (4_000, 9_000, false), (2_000, 2_900, true), (30_000, 9_000, true)],
        HeartbeatState.allCases)
    func heartbeatsBeforeStall(_ times: (length: Int64, stall: Int64, isAdopted: Bool), state: HeartbeatState) throws {
        var leaseManager = Self.makeManager(["a", "b"])
        let leases = [Self.lease(1, ownerNode: "b", length: times.length)]
        let later = Self.moment(times.stall)
        let effects: [LeaseEffect]
        if state == .unsent {
            // There is no other node to forward it to.
            _ = leaseManager.step(.members(["a"]), now: Self.moment(0), leases)
            effects = leaseManager.step(Self.heartbeat(1, ownerNode: "b"), now: later, leases)
        } else {
            _ = leaseManager.step(Self.heartbeat(1, ownerNode: "b"), now: Self.moment(0), leases)
            let (batch, _) = try #require(Self.batches(leaseManager.step(.tick, now: Self.moment(0), leases)).first)
            let refusal = LeaseEvent.answered(RenewResponseFrame(batch: batch.batch, refused: [LeaseID(1)]), from: "b")
            effects = leaseManager.step(state == .refused ? refusal : .tick, now: later, leases)
        }
        let adoption = LeaseEffect.adopt([LeaseID(1)], syncWith: state == .refused ? "b" : nil)
        #expect(effects.contains(adoption) == times.isAdopted)
    }

    @Test("A response stops the retries, and refused leases are adopted after a sync with the responder")
    func answers() throws {
        var leaseManager = Self.makeManager()
        _ = leaseManager.step(Self.heartbeat(1, ownerNode: "b"), now: Self.moment(0))
        _ = leaseManager.step(Self.heartbeat(2, ownerNode: "b"), now: Self.moment(0))
        let (batch, _) = try #require(Self.batches(leaseManager.step(.tick, now: Self.moment(0))).first)
        #expect(batch.renewals.map(\.id) == [LeaseID(1), LeaseID(2)])
        let answer = RenewResponseFrame(batch: batch.batch, refused: [LeaseID(2), LeaseID(99)])
        // A response counts only from the batch's target, only once, and only for leases in the batch.
        #expect(leaseManager.step(.answered(answer, from: "c"), now: Self.moment(10)).isEmpty)
        #expect(
            leaseManager.step(.answered(answer, from: "b"), now: Self.moment(10))
                == [.adopt([LeaseID(2)], syncWith: "b")])
        #expect(leaseManager.step(.answered(answer, from: "b"), now: Self.moment(10)).isEmpty)
        #expect(Self.batches(leaseManager.step(.tick, now: Self.moment(900))).isEmpty)
    }

    @Test("A heartbeat for an absent owner goes to its successor, which adopts the lease")
    func stewardOfHeartbeat() throws {
        let successor = try #require(Rendezvous.successor(of: "gone", among: ["a", "b", "c"]))
        for node in ["a", "b", "c"] {
            var leaseManager = Self.makeManager(node: node)
            let effects = leaseManager.step(Self.heartbeat(1, ownerNode: "gone"), now: Self.moment(0))
            if node == successor {
                #expect(effects == [.adopt([LeaseID(1)], syncWith: nil)])
                let refused = LeaseEvent.renewed(
                    batch: 7, from: "x",
                    refused: [(1, 30_000), (2, 0), (3, 0), (4, 30_001)].map {
                        RenewFrame.Renewal(id: LeaseID($0), ageMilliseconds: $1)
                    })
                let known = [
                    Self.lease(1, ownerNode: "gone"), Self.lease(2, ownerNode: "b"), Self.lease(4, ownerNode: "gone"),
                ]
                let answer = RenewResponseFrame(batch: 7, refused: [LeaseID(2), LeaseID(3)])
                #expect(
                    leaseManager.step(refused, now: Self.moment(0), known) == [
                        .adopt([LeaseID(1)], syncWith: nil),
                        .send(
                            Frame(.renewAnswer(answer)), to: "x"),
                    ])
            } else {
                let targets = Self.batches(leaseManager.step(.tick, now: Self.moment(0))).map(\.1)
                #expect(targets == [successor])
            }
        }
    }

    @Test("A lease is adopted when too many batches are in flight")
    func bound() {
        var settings = LeaseManagerSettings(node: "a")
        settings.maxBatchesInFlight = 1
        var leaseManager = LeaseManager(settings)
        _ = leaseManager.step(.members(["a", "b"]), now: Self.moment(0))
        for id in 1...3 { _ = leaseManager.step(Self.heartbeat(Int64(id), ownerNode: "b"), now: Self.moment(0)) }
        #expect(Self.batches(leaseManager.step(.tick, now: Self.moment(0))).map(\.0.renewals.count) == [3])
        #expect(
            leaseManager.step(Self.heartbeat(4, ownerNode: "b"), now: Self.moment(1)) == [
                .adopt([LeaseID(4)], syncWith: nil)
            ]
        )
    }

    @Test("A burst of heartbeats is spread over several ticks, the oldest first")
    func burst() {
        var leaseManager = Self.makeManager()
        for id in 1...Int64(8_000) {
            _ = leaseManager.step(Self.heartbeat(id, ownerNode: "b", at: -id), now: Self.moment(0))
        }
        let ticks = [0, 50, 100, 150].map { Self.batches(leaseManager.step(.tick, now: Self.moment($0))) }
        #expect(ticks.map(\.count) == [32, 32, 16, 0])
        #expect(ticks.joined().flatMap(\.0.renewals).map(\.id.rawValue) == (1...8_000).reversed())
    }

    @Test("Heartbeats, refusals and handovers fit in a packet", arguments: [Int64(1_000), 1 << 40])
    func frameSizes(milliseconds: Int64) {
        var leaseManager = Self.makeManager()
        let ids: ClosedRange<Int64> = 1...1_000
        for id in ids {
            _ = leaseManager.step(Self.heartbeat(id, ownerNode: "b", at: -milliseconds), now: Self.moment(0))
        }
        let refused = ids.prefix(150).map { RenewFrame.Renewal(id: LeaseID($0), ageMilliseconds: 0) }
        let leases = ids.map { Self.lease($0, ownerNode: "a", length: milliseconds) }
        let steps = [
            leaseManager.step(.tick, now: Self.moment(0)), leaseManager.step(.tick, now: Self.moment(1_000)),
            leaseManager.step(.renewed(batch: .max, from: "b", refused: refused), now: Self.moment(1_000)),
            leaseManager.step(.leaving, now: Self.moment(1_000), leases),
        ]
        let sender = FrameExtension(type: 1, bytes: Array(repeating: 0x61, count: RegistryLimits().maxNodeNameBytes))
        for effects in steps {
            let sizes: [Int] = effects.compactMap {
                guard case .send(let frame, _) = $0 else { return nil }
                return Frame(frame.body, extensions: [sender]).encoded().count
            }
            #expect(sizes.max() ?? .max <= ReplicatorSettings(node: "a", expectsPeers: false).maxPayloadBytes)
        }
    }

    // MARK: Successors

    @Test("A successor expires each lease after its full duration plus the grace period")
    func takeover() throws {
        let successor = try #require(Rendezvous.successor(of: "d", among: ["a", "b", "c"]))
        var leaseManager = Self.makeManager(["a", "b", "c", "d"], node: successor)
        var leases = [
            Self.lease(1, ownerNode: "d"), Self.lease(2, ownerNode: "d", length: 4000),
            Self.lease(3, ownerNode: "d", isSuspended: true), Self.lease(4, ownerNode: "a", length: 1000),
        ]
        #expect(leaseManager.step(.members(["a", "b", "c"]), now: Self.moment(1000), leases).isEmpty)
        var finished: [(Int64, [LeaseID])] = []
        for time in stride(from: Int64(1000), through: 50_000, by: 100) {
            for effect in leaseManager.step(.tick, now: Self.moment(time), leases) {
                guard case .expire(let ids, of: "d") = effect else {
                    Issue.record("unexpected \(effect)")
                    continue
                }
                finished.append((time, ids))
                leases.removeAll { ids.contains($0.id) }
            }
        }
        // 4 s plus a 10 s grace period, and 30 s plus a 15 s grace period.
        #expect(finished.map(\.0) == [15_000, 46_000])
        #expect(finished.map(\.1) == [[LeaseID(2)], [LeaseID(1)]])
        #expect(leaseManager.counts.expiredAsSuccessor == 2)
    }

    @Test("A successor expires nothing once the owner returns")
    func homeBack() throws {
        let successor = try #require(Rendezvous.successor(of: "d", among: ["a", "b", "c"]))
        var leaseManager = Self.makeManager(["a", "b", "c", "d"], node: successor)
        let leases = [Self.lease(1, ownerNode: "d")]
        _ = leaseManager.step(.members(["a", "b", "c"]), now: Self.moment(0), leases)
        _ = leaseManager.step(.members(["a", "b", "c", "d"]), now: Self.moment(10), leases)
        for time in stride(from: Int64(0), to: 60_000, by: 500) {
            #expect(leaseManager.step(.tick, now: Self.moment(time), leases).isEmpty)
        }
    }

    @Test("A leaving owner hands over the remaining lease times, and its successor uses them")
    func handover() throws {
        let others = ["a", "b", "c"]
        let successor = try #require(Rendezvous.successor(of: "d", among: others))
        var leaving = Self.makeManager(others + ["d"], node: "d")
        let leases =
            (1...150).map { Self.lease(Int64($0), ownerNode: "d", length: 1000) }
            + [Self.lease(200, ownerNode: "d", isSuspended: true)]
        let effects = leaving.step(.leaving, now: Self.moment(0), leases)
        var leaseManager = Self.makeManager(others + ["d"], node: successor)
        var transferred = 0
        for effect in effects {
            guard case .send(let frame, to: successor) = effect, case .handover(let handovers) = frame.body else {
                Issue.record("unexpected \(effect)")
                continue
            }
            transferred += handovers.count
            _ = leaseManager.step(.handover(handovers, from: "d"), now: Self.moment(0))
        }
        #expect(effects.count == 2)
        #expect(transferred == 150)
        // Use a duration that differs from the handover, to show which one applies.
        let longer = [Self.lease(1, ownerNode: "d", length: 8000)]
        _ = leaseManager.step(.members(others), now: Self.moment(500), longer)
        #expect(leaseManager.step(.tick, now: Self.moment(10_999), longer).isEmpty)
        #expect(leaseManager.step(.tick, now: Self.moment(11_000), longer) == [.expire([LeaseID(1)], of: "d")])
    }

    @Test("A handover is ignored if the owner's departure is noticed much later", arguments: [10_000, 10_001])
    func handoverOfFormerLife(goneAt: Int64) throws {
        let others = ["a", "b", "c"]
        let successor = try #require(Rendezvous.successor(of: "d", among: others))
        var leaseManager = Self.makeManager(others + ["d"], node: successor)
        let handovers = [Handover(id: LeaseID(1), remainingMilliseconds: 1000)]
        _ = leaseManager.step(.handover(handovers, from: "d"), now: Self.moment(0))
        let leases = [Self.lease(1, ownerNode: "d", length: 8000)]
        _ = leaseManager.step(.members(others), now: Self.moment(goneAt), leases)
        let end = goneAt <= 10_000 ? 11_000 : goneAt + 18_000
        #expect(leaseManager.step(.tick, now: Self.moment(end - 1), leases).isEmpty)
        #expect(leaseManager.step(.tick, now: Self.moment(end), leases) == [.expire([LeaseID(1)], of: "d")])
    }

    @Test("Handover entries are limited, and a lease beyond the limit gets its full duration")
    func handoverBound() throws {
        let others = ["a", "b", "c"]
        let successor = try #require(Rendezvous.successor(of: "d", among: others))
        var settings = LeaseManagerSettings(node: successor)
        settings.maxHandoverLeases = 5
        var leaseManager = LeaseManager(settings)
        _ = leaseManager.step(.members(others + ["d", "e"]), now: Self.moment(0))
        func feed(_ ids: ClosedRange<Int64>, from ownerNode: String) {
            let handovers = ids.map { Handover(id: LeaseID($0), remainingMilliseconds: 1000) }
            _ = leaseManager.step(.handover(handovers, from: ownerNode), now: Self.moment(0))
        }
        feed(100...102, from: "e")
        feed(1...4, from: "d")
        // Repeating a known entry uses no additional capacity.
        feed(1...2, from: "d")
        #expect(leaseManager.counts.handedOverBeyondLimit == 2)
        #expect(leaseManager.handedOver.reduce(0) { $0 + $1.deadlines.count } == 5)
        let leases = (1...3).map { Self.lease(Int64($0), ownerNode: "d", length: 8000) }
        _ = leaseManager.step(.members(others + ["e"]), now: Self.moment(0), leases)
        var later = leaseManager
        #expect(
            leaseManager.step(.tick, now: Self.moment(11_000), leases) == [
                .expire([1, 2].map { LeaseID($0) }, of: "d")
            ])
        #expect(
            later.step(.tick, now: Self.moment(18_000), leases) == [.expire([1, 2, 3].map { LeaseID($0) }, of: "d")])
    }

    @Test("A lone node sends no handover")
    func leavesAlone() {
        var leaseManager = Self.makeManager(["a"])
        #expect(leaseManager.step(.leaving, now: Self.moment(0), [Self.lease(1, ownerNode: "a")]).isEmpty)
    }

    @Test("After a stall, owned leases are extended first and a successor restarts its deadlines")
    func pause() throws {
        let successor = try #require(Rendezvous.successor(of: "d", among: ["a", "b", "c"]))
        var leaseManager = Self.makeManager(["a", "b", "c", "d"], node: successor)
        let leases = [Self.lease(1, ownerNode: "d", length: 1000)]
        _ = leaseManager.step(.members(["a", "b", "c"]), now: Self.moment(0), leases)
        _ = leaseManager.step(.tick, now: Self.moment(0), leases)
        #expect(leaseManager.step(.tick, now: Self.moment(60_000), leases) == [.extendOwn(afterPause: 60_000)])
        #expect(leaseManager.step(.tick, now: Self.moment(60_900), leases).isEmpty)
    }

    // MARK: Rendezvous

    @Test("A membership change moves only the assignments of the affected node")
    func rendezvous() throws {
        let members = (0..<7).map { "node-\($0)" }
        var counts: [String: Int] = [:]
        for ownerNode in (0..<700).map({ "home-\($0)" }) {
            let successor = try #require(Rendezvous.successor(of: ownerNode, among: members))
            #expect(Rendezvous.successor(of: ownerNode, among: members.reversed()) == successor)
            let fewer = members.filter { $0 != "node-3" }
            if successor != "node-3" { #expect(Rendezvous.successor(of: ownerNode, among: fewer) == successor) }
            counts[successor, default: 0] += 1
        }
        #expect(counts.count == 7)
        #expect(counts.values.allSatisfy { (60...140).contains($0) }, "\(counts)")
        #expect(Rendezvous.successor(of: "a", among: ["a"]) == nil)
        // This must never change, because nodes of different releases must agree.
        #expect(Rendezvous.successor(of: "home-0", among: members) == "node-4")
    }
}

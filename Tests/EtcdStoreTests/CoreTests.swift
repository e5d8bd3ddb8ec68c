import EtcdMessages
import Foundation
import GRPC
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

/// Scripted tests of `FollowerCore`, without a clock or sockets.
struct CoreTests {
    /// Drives a core with a fake clock and returns its effects as text.
    struct Script {
        var core = FollowerCore(endpoints: 3, range: KeyRange(prefix: Array("/p/".utf8)))
        var random = SeededRandom(seed: 1)
        var now: Int64 = 1_000

        @discardableResult
        mutating func feed(_ input: FollowerCore.Input) -> [String] {
            core.handle(input, now: now, random: &random).map(Script.text)
        }

        mutating func wait(_ milliseconds: Int64) -> [String] {
            now += milliseconds
            return feed(.tick)
        }

        /// Connects, lists at a revision and starts watching.
        @discardableResult
        mutating func follow(from revision: Int64, _ kvs: [EtcdKeyValue] = []) -> [String] {
            feed(.start)
            feed(.connected(epoch: core.epoch))
            let listed = feed(.page(Self.page(revision, kvs), isAudit: false, epoch: core.epoch))
            return listed + feed(.watched(Self.created(revision), epoch: core.epoch))
        }

        static func header(_ revision: Int64, cluster: UInt64 = 7, term: UInt64 = 2) -> EtcdResponseHeader {
            var header = EtcdResponseHeader()
            header.clusterID = cluster
            header.revision = revision
            header.raftTerm = term
            return header
        }

        static func kv(_ key: String, _ revision: Int64) -> EtcdKeyValue {
            var kv = EtcdKeyValue()
            kv.key = Data(key.utf8)
            kv.modRevision = revision
            kv.createRevision = revision
            kv.version = 1
            return kv
        }

        static func page(
            _ revision: Int64, _ kvs: [EtcdKeyValue] = [], more: Bool = false, cluster: UInt64 = 7
        ) -> EtcdRangeResponse {
            var page = EtcdRangeResponse()
            page.header = header(revision, cluster: cluster)
            page.kvs = kvs
            page.more = more
            return page
        }

        static func created(_ revision: Int64, cluster: UInt64 = 7, term: UInt64 = 2) -> EtcdWatchResponse {
            var response = EtcdWatchResponse()
            response.header = header(revision, cluster: cluster, term: term)
            response.created = true
            return response
        }

        static func events(
            _ events: [(key: String, revision: Int64, isDelete: Bool)], fragment: Bool = false
        ) -> EtcdWatchResponse {
            var response = EtcdWatchResponse()
            response.header = header(events.last?.revision ?? 0)
            response.fragment = fragment
            response.events = events.map {
                var event = EtcdEvent()
                event.type = $0.isDelete ? .delete : .put
                event.kv = kv($0.key, $0.revision)
                return event
            }
            return response
        }

        static func text(_ effect: FollowerCore.Effect) -> String {
            func key(_ bytes: some Sequence<UInt8>) -> String {
                String(decoding: Array(bytes), as: UTF8.self).replacing("\0", with: "+")
            }
            switch effect {
            case .connect(let endpoint, _): return "connect \(endpoint)"
            case .disconnect: return "disconnect"
            case .forgetToken: return "forget token"
            case .list(let request, let isAudit, _):
                return "\(isAudit ? "audit" : "list") \(key(request.key)) of \(request.limit) at \(request.revision)"
                    + (request.serializable ? " serializable" : "")
            case .watch(let request, _): return "watch from \(request.startRevision)"
            case .endWatch: return "end watch"
            case .requestProgress: return "progress?"
            case .replace(let values, let revision, let restarts):
                return "replace by \(values.count) at \(revision)" + (restarts ? " restarting" : "")
            case .apply(let batches):
                return batches.map { batch in
                    "\(batch.revision): "
                        + batch.changes.map { change in
                            if case .delete = change { "-\(key(change.key))" } else { "+\(key(change.key))" }
                        }.joined(separator: " ")
                }.joined(separator: "; ")
            case .repair(let values, let revision, let deleted):
                return "repair by \(values.count) at \(revision), \(deleted.count) deleted since"
            case .wake: return "wake"
            case .note(let note):
                switch note {
                case .live: return "live"
                case .lost(let reason, _): return "lost: \(reason)"
                case .compacted(let revision): return "compacted \(revision)"
                case .relisting: return "lists anew"
                case .historyChanged: return "history changed"
                case .staleList: return "stale list"
                case .auditFailed: return "audit failed"
                case .sizeLimitExceeded: return "too much"
                }
            }
        }
    }

    private static let lost = GRPCStatus(.unavailable, "gone")

    @Test("The follower lists in pages at one revision, then watches from the next")
    func start() {
        var script = Script()
        #expect(script.feed(.start) == ["connect 0"])
        #expect(script.feed(.connected(epoch: 1)) == ["list /p/ of 1000 at 0"])
        #expect(
            script.feed(.page(Script.page(40, [Script.kv("/p/a", 5)], more: true), isAudit: false, epoch: 1))
                == ["list /p/a+ of 1000 at 40"])
        #expect(
            script.feed(.page(Script.page(44, [Script.kv("/p/b", 6)]), isAudit: false, epoch: 1))
                == ["replace by 2 at 40 restarting", "watch from 41"])
        #expect(!script.core.isLive)
        #expect(script.core.isCurrent, "a fresh list is at least as recent as the watch")
        #expect(script.feed(.watched(Script.created(44), epoch: 1)) == ["live"])
        #expect(script.core.isLive)
        #expect(script.core.isCurrent)
        _ = script.feed(.failed(Self.lost, epoch: 1))
        #expect(!script.core.isCurrent)
    }

    @Test("Events are grouped by revision, fragments are joined, and duplicates are dropped")
    func events() {
        var script = Script()
        script.follow(from: 40)
        func feed(_ events: [(String, Int64, Bool)], fragment: Bool = false) -> [String] {
            script.feed(
                .watched(
                    Script.events(events.map { (key: $0.0, revision: $0.1, isDelete: $0.2) }, fragment: fragment),
                    epoch: script.core.epoch))
        }
        #expect(feed([("a", 41, false), ("b", 41, true), ("c", 43, false)]) == ["41: +a -b; 43: +c"])
        #expect(feed([("a", 41, false), ("c", 43, false)]) == [])
        #expect(feed([("d", 44, false)], fragment: true) == [])
        #expect(script.core.position == 43)
        #expect(feed([("e", 44, false), ("f", 45, false)]) == ["44: +d +e; 45: +f"])
        // An incomplete fragmented response is discarded.
        #expect(feed([("g", 46, false)], fragment: true) == [])
        script.feed(.failed(Self.lost, epoch: script.core.epoch))
        _ = script.wait(6_000)
        #expect(script.feed(.connected(epoch: script.core.epoch)) == ["watch from 46"])
    }

    @Test("After a loss the follower resumes at the next endpoint, and ignores late input from the old connection")
    func loss() {
        var script = Script()
        script.follow(from: 40)
        let old = script.core.epoch
        #expect(
            script.feed(.failed(Self.lost, epoch: old)) == ["lost: unavailable: gone", "disconnect", "wake"])
        #expect(script.feed(.watched(Script.events([(key: "a", revision: 41, isDelete: false)]), epoch: old)) == [])
        #expect(script.feed(.failed(Self.lost, epoch: old)) == [])
        #expect(script.wait(5_000) == ["connect 1"])
        #expect(script.feed(.connected(epoch: script.core.epoch)) == ["watch from 41"])
        #expect(script.feed(.watched(Script.created(60), epoch: script.core.epoch)) == ["live"])
    }

    @Test("A node with a copy notices within 1.5 s that an unreachable cluster is back")
    func reconnectsSoon() {
        var script = Script()
        script.follow(from: 4)
        for _ in 0..<100 {
            let failure = FollowerCore.Input.failed(GRPCStatus(.unavailable, "refused"), epoch: script.core.epoch)
            for case .wake(let pause) in script.core.handle(failure, now: script.now, random: &script.random) {
                #expect(pause <= 1_500)
            }
            _ = script.wait(5_000)
        }
    }

    @Test("The backoff grows randomly up to its limit, and resets after a long-lived watch")
    func backoff() {
        var script = Script()
        script.feed(.start)
        var longest: Int64 = 0
        for round in 0..<200 {
            let effects = script.core.handle(
                .failed(Self.lost, epoch: script.core.epoch), now: script.now, random: &script.random)
            for case .wake(let pause) in effects {
                let bound = min(5_000, 50 * pow(1.6, Double(round)))
                #expect(Double(pause) <= bound + 1)
                longest = max(longest, pause)
            }
            _ = script.wait(5_000)
        }
        #expect(longest > 4_000)
        script.feed(.connected(epoch: script.core.epoch))
        script.feed(.page(Script.page(4), isAudit: false, epoch: script.core.epoch))
        script.feed(.watched(Script.created(4), epoch: script.core.epoch))
        script.now += 30_000
        let effects = script.core.handle(
            .failed(Self.lost, epoch: script.core.epoch), now: script.now, random: &script.random)
        for case .wake(let pause) in effects { #expect(pause <= 50) }
    }

    @Test("A compacted watch triggers a list, and any other cancellation a reconnect")
    func cancelled() {
        var script = Script()
        script.follow(from: 40)
        var response = Script.created(90)
        response.created = false
        response.canceled = true
        response.compactRevision = 80
        #expect(
            script.feed(.watched(response, epoch: script.core.epoch))
                == ["compacted 80", "end watch", "list /p/ of 1000 at 0"])
        #expect(
            script.feed(.page(Script.page(90), isAudit: false, epoch: script.core.epoch))
                == ["replace by 0 at 90", "watch from 91"])
        response.compactRevision = 0
        response.cancelReason = "etcdserver: permission denied"
        #expect(
            script.feed(.watched(response, epoch: script.core.epoch)).first
                == "lost: unavailable: the watch was cancelled: etcdserver: permission denied")
    }

    @Test("A lower revision or term, or a different cluster ID, triggers a list")
    func otherHistory() {
        for (created, listed, expected) in [
            // The member is behind, but the cluster is not.
            (Script.created(30), Script.page(41), "replace by 0 at 41"),
            (Script.created(60, term: 1), Script.page(60), "replace by 0 at 60"),
            // A restored backup.
            (Script.created(30), Script.page(31), "replace by 0 at 31 restarting"),
            // Another cluster.
            (Script.created(90, cluster: 8), Script.page(90, cluster: 8), "replace by 0 at 90 restarting"),
        ] {
            var script = Script()
            script.follow(from: 40)
            script.feed(.failed(Self.lost, epoch: script.core.epoch))
            _ = script.wait(6_000)
            script.feed(.connected(epoch: script.core.epoch))
            let doubt = script.feed(.watched(created, epoch: script.core.epoch))
            #expect(doubt.dropFirst() == ["end watch", "list /p/ of 1000 at 0"])
            let effects = script.feed(.page(listed, isAudit: false, epoch: script.core.epoch))
            #expect(effects.contains(expected), "\(effects)")
            #expect((doubt + effects).contains("history changed") == expected.hasSuffix("restarting"))
            // The member may still be behind, but it has just served the list, so it is not checked again.
            #expect(script.feed(.watched(created, epoch: script.core.epoch)) == ["live"])
        }
    }

    @Test("A cold start without a quorum accepts one member's state after ten seconds, with a warning")
    func cold() {
        var script = Script()
        script.feed(.start)
        script.feed(.connected(epoch: script.core.epoch))
        script.feed(.listFailed(Self.lost, isAudit: false, epoch: script.core.epoch))
        script.now += 9_000
        script.feed(.tick)
        #expect(script.feed(.connected(epoch: script.core.epoch)) == ["list /p/ of 1000 at 0"])
        script.feed(.listFailed(Self.lost, isAudit: false, epoch: script.core.epoch))
        _ = script.wait(2_000)
        #expect(script.feed(.connected(epoch: script.core.epoch)) == ["list /p/ of 1000 at 0 serializable"])
        #expect(
            script.feed(.page(Script.page(9), isAudit: false, epoch: script.core.epoch))
                == ["stale list", "replace by 0 at 9 restarting", "watch from 10"])
        #expect(!script.core.isCurrent)
        // Once there is content, no serializable list is needed.
        script.feed(.failed(Self.lost, epoch: script.core.epoch))
        _ = script.wait(60_000)
        #expect(script.feed(.connected(epoch: script.core.epoch)) == ["watch from 10"])
    }

    @Test("Oversized pages are halved, compacted lists restart, and rejected tokens are discarded")
    func listTrouble() {
        var script = Script()
        script.feed(.start)
        script.feed(.connected(epoch: 1))
        #expect(
            script.feed(.listFailed(GRPCStatus(.resourceExhausted, "too long"), isAudit: false, epoch: 1))
                == ["list /p/ of 500 at 0"])
        script.feed(.page(Script.page(8, [Script.kv("/p/a", 1)], more: true), isAudit: false, epoch: 1))
        #expect(
            script.feed(.listFailed(GRPCStatus(.outOfRange, "compacted"), isAudit: false, epoch: 1))
                == ["lists anew", "list /p/ of 500 at 0"])
        #expect(
            script.feed(.listFailed(GRPCStatus(.unauthenticated, "invalid auth token"), isAudit: false, epoch: 1))
                .contains("forget token"))
    }

    @Test("A silent watch gets progress requests and is then abandoned")
    func silence() {
        var script = Script()
        script.follow(from: 40)
        #expect(script.wait(14_000) == [])
        #expect(script.wait(1_500) == ["progress?"])
        #expect(script.wait(1_000) == [])
        #expect(script.wait(15_000) == ["progress?"])
        var answer = EtcdWatchResponse()
        answer.header = Script.header(99)
        script.feed(.watched(answer, epoch: script.core.epoch))
        #expect(script.core.position == 40, "progress may overtake events in versions before 3.4.25")
        _ = script.wait(44_000)
        #expect(script.wait(2_000).first == "lost: unavailable: the watch stopped responding")
        // A watch that is never created.
        _ = script.wait(6_000)
        script.feed(.connected(epoch: script.core.epoch))
        #expect(script.wait(5_500).first == "lost: unavailable: timed out creating the watch")
    }

    @Test("An audit compares all keys every ten minutes while the watch runs")
    func audit() {
        var script = Script()
        script.follow(from: 40)
        var effects: [String] = []
        var waited: Int64 = 0
        while !effects.contains("audit /p/ of 1000 at 0") {
            effects = script.wait(10_000)
            waited += 10_000
            script.feed(.watched(Script.events([]), epoch: script.core.epoch))
            guard waited < 700_000 else { break }
        }
        #expect((530_000...670_000).contains(waited))

        script.feed(
            .page(Script.page(50, [Script.kv("/p/a", 3)], more: true), isAudit: true, epoch: script.core.epoch))
        script.feed(.watched(Script.events([(key: "/p/b", revision: 51, isDelete: true)]), epoch: script.core.epoch))
        script.feed(.page(Script.page(52, [Script.kv("/p/b", 4)]), isAudit: true, epoch: script.core.epoch))
        #expect(script.core.isLive)
        #expect(!script.wait(500).contains { $0.hasPrefix("repair") })
        #expect(script.wait(600).contains("repair by 2 at 50, 1 deleted since"))
    }

    @Test(
        "A resumed watch is audited once it has delivered its backlog, or after ten seconds", arguments: [true, false])
    func auditAfterResume(deliversBacklog: Bool) {
        var script = Script()
        script.follow(from: 40)
        #expect(script.wait(2_000) == [])
        script.feed(.failed(Self.lost, epoch: script.core.epoch))
        _ = script.wait(5_000)
        script.feed(.connected(epoch: script.core.epoch))
        script.feed(.watched(Script.created(60), epoch: script.core.epoch))
        #expect(script.wait(2_000) == ["audit /p/ of 1000 at 0"])
        script.feed(.page(Script.page(60, [Script.kv("/p/a", 55)]), isAudit: true, epoch: script.core.epoch))
        #expect(script.wait(2_000) == [])
        if deliversBacklog {
            let events = Script.events([(key: "/p/a", revision: 55, isDelete: false)])
            script.feed(.watched(events, epoch: script.core.epoch))
        }
        #expect(script.wait(deliversBacklog ? 250 : 8_000) == ["repair by 1 at 60, 0 deleted since"])
    }

    @Test("The follower's invariants hold for random inputs", arguments: 0..<50 * SeededRandom.effort)
    func random(round: Int) {
        var dice = SeededRandom(seed: UInt64(round))
        var script = Script()
        script.feed(.start)
        var position: Int64 = 0
        for _ in 0..<400 {
            let epoch = script.core.epoch - (dice.oneIn(5) ? 1 : 0)
            let revision = Int64(dice.below(300))
            let input: FollowerCore.Input
            switch dice.below(9) {
            case 0: input = .connected(epoch: epoch)
            case 1: input = .failed(Self.lost, epoch: epoch)
            case 2, 3:
                input = .page(
                    Script.page(
                        revision, [Script.kv("/p/\(dice.below(9))", 1)], more: dice.oneIn(3),
                        cluster: dice.oneIn(9) ? 8 : 7),
                    isAudit: dice.oneIn(3), epoch: epoch)
            case 4:
                input = .listFailed(
                    GRPCStatus(dice.oneIn(2) ? .outOfRange : .resourceExhausted, ""), isAudit: dice.oneIn(3),
                    epoch: epoch)
            case 5: input = .watched(Script.created(revision), epoch: epoch)
            case 6:
                let events = (0..<dice.below(4)).map {
                    (key: "k", revision: revision + Int64($0), isDelete: dice.oneIn(2))
                }
                input = .watched(Script.events(events, fragment: dice.oneIn(4)), epoch: epoch)
            case 7:
                var response = Script.created(revision)
                response.canceled = true
                response.compactRevision = dice.oneIn(2) ? revision : 0
                input = .watched(response, epoch: epoch)
            default:
                script.now += Int64(dice.below(60_000))
                input = .tick
            }
            for effect in script.core.handle(input, now: script.now, random: &script.random) {
                switch effect {
                case .apply(let batches):
                    // Every batch is newer than all before it, and the position is the last one's.
                    for batch in batches {
                        #expect(batch.revision > position, "seed \(round)")
                        position = batch.revision
                    }
                case .replace(_, let revision, let restarts):
                    #expect(restarts || revision >= position, "seed \(round)")
                    position = revision
                case .watch(let request, let epoch):
                    #expect(request.startRevision == position + 1, "seed \(round)")
                    #expect(epoch == script.core.epoch)
                case .connect(let endpoint, _): #expect((0..<3).contains(endpoint))
                case .repair: #expect(script.core.isLive)
                default: break
                }
            }
            #expect(script.core.position == position, "seed \(round)")
            #expect(script.core.pageLimit >= 1)
        }
    }
}

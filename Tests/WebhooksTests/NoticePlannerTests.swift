import RegistryStore
import Testing

@testable import Webhooks

@Suite("The queue of a webhook")
struct NoticePlannerTests {
    @Test("Incidents beyond the limit are counted, and follow once there is room")
    func limit() {
        var planner = NoticePlanner(limit: 2)
        var notices: [String: Notice] = [:]
        for (start, due, omitted) in [(0, 2, 1), (60_000, 1, 0)] as [(Int64, Int, Int)] {
            for time in [start, start + 30_000] {
                planner.update(.of(down: ["a", "b", "c"]), notices: notices, now: Moment(monotonic: time, unix: time))
            }
            #expect(planner.dueCount == due && planner.omitted == omitted)
            for notice in planner.dueEvents(sentAt: start) { notices[notice.incident.key] = notice }
        }
        #expect(notices.count == 3)
    }

    @Test("A failure counts as the cause of a drained service only if it came last, and within the limit")
    func hiddenFailures() throws {
        let registry = try WebhookFixture().registry
        func loss(_ name: String, at time: Int64) throws -> DownService {
            let value = Array(#"{"service":"\#(name)","since":\#(time)}"#.utf8)
            let put = Intent.put(
                namespace: NoticeStore.namespace, key: DownService.key(of: name), value: .bytes(value),
                lease: .permanent)
            return try #require(registry.apply([put]).changes.first?.current.flatMap(DownService.init))
        }
        let drained = ["a", "b", "c"].map { Incident(.serviceDown, namespace: "default", name: $0, since: 5) }
        var failures = HiddenFailures(limit: 2)
        #expect(failures.update(deliberate: drained).isEmpty)
        for (name, time) in [("a", 4), ("b", 6), ("c", 6)] as [(String, Int64)] {
            failures.add(try loss(name, at: time))
        }
        #expect(failures.droppedCount == 1)
        for _ in 0..<2 { #expect(failures.update(deliberate: drained).map(\.name) == ["b"]) }
        #expect(failures.update(deliberate: []).isEmpty && failures.update(deliberate: drained).isEmpty)
    }

    @Test("A stored notice with extreme numbers causes no overflow")
    func extremeNotice() throws {
        let text =
            #"{"type":"service_down","namespace":"default","name":"a","time":\#(Int64.max),"outages":\#(Int64.max)}"#
        let notice = try #require(Notice(Array(text.utf8)))
        var planner = NoticePlanner(limit: 2)
        for time: Int64 in [0, 30_000] {
            planner.update(
                .of(down: ["a"]), notices: [notice.incident.key: notice], now: Moment(monotonic: time, unix: 1))
        }
        #expect(planner.dueEvents(sentAt: 1).map(\.time) == [notice.time + 1])
    }
}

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

    /// Follows one subject, and stores each event as a sender would.
    private struct Timeline {
        var planner = NoticePlanner(limit: 10)
        var notices: [String: Notice] = [:]
        var time: Int64 = 1_000_000

        /// Returns the detail of each event.
        mutating func observe(_ incident: Incident?, hasNoSite: Bool = false, seconds: Int = 60) -> [String] {
            let incidents = incident.map { [$0.key: $0] } ?? [:]
            return (0..<seconds).flatMap { _ in
                time += 1_000
                let observation = Observation(incidents: incidents, hasNoSite: { _ in hasNoSite })
                planner.update(observation, notices: notices, now: Moment(monotonic: time, unix: time))
                let events = planner.dueEvents(sentAt: time)
                for event in events { notices[event.incident.key] = Notice(event.bytes) }
                return events.map(\.incident.detail)
            }
        }
    }

    @Test("Each change of a failover's site is an event, unless the service is flapping")
    func changingSite() {
        func site(_ name: String) -> Incident { Incident(.siteFailover, name: "web", detail: name) }
        var timeline = Timeline()
        #expect(timeline.observe(nil, hasNoSite: true) == [])
        #expect(timeline.observe(site("west")) == ["west"])
        #expect(timeline.observe(site("north"), seconds: 20) + timeline.observe(site("west")) == [])
        #expect(timeline.observe(nil, hasNoSite: true, seconds: 120) == [""])
        #expect(timeline.observe(site("north")) == ["north"])
        #expect(timeline.observe(site("west"), seconds: 590) == [])
        #expect(timeline.observe(site("west")) == ["west"])
    }

    @Test("An outage is reported with its latest reason, and not again after a drain")
    func sameOutage() {
        func down(_ reason: String, since: Int64) -> Incident {
            Incident(.serviceDown, name: "web", detail: reason, since: since)
        }
        var timeline = Timeline()
        #expect(timeline.observe(down("starting", since: 5), seconds: 10) == [])
        #expect(timeline.observe(down("critical", since: 6)) == ["critical"])
        #expect(timeline.observe(nil) + timeline.observe(down("critical", since: 6)) == [])
        #expect(timeline.observe(down("again", since: timeline.time)) == ["again"])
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

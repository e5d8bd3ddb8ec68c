import DNSWire
import Testing

@testable import DNSTransfer

struct NotifyScheduleTests {
    private func job(_ zone: String = "skydns.local") throws -> NotifySchedule.Job {
        let secondary = try #require(Secondary.parse("192.0.2.1"))
        return NotifySchedule.Job(secondary: secondary, apex: try OwnerName(zone), kind: .notify)
    }

    /// Returns the times at which a job is started, if it is requested at the given times.
    private func starts(requests: Set<Int64>, isAnswered: Bool) throws -> [Int64] {
        var schedule = NotifySchedule()
        var times: [Int64] = []
        for now in stride(from: Int64(0), to: 100_000, by: 100) {
            if requests.contains(now) { schedule.request(try job(), due: now) }
            for job in schedule.start(now: now) {
                times.append(now)
                schedule.finish(job, needsRetry: !isAnswered, now: now)
            }
        }
        #expect(schedule.pendingCount == 0)
        return times
    }

    @Test func changesAreCoalescedAndTheLastOneIsAnnounced() throws {
        #expect(try starts(requests: [0, 100, 200, 900, 1100, 5000], isAnswered: true) == [0, 1000, 2000, 5000])
    }

    @Test func anUnansweredMessageIsRepeatedFiveTimes() throws {
        #expect(try starts(requests: [0], isAnswered: false) == [0, 1000, 3000, 7000, 15_000, 31_000])
    }

    @Test func messagesInFlightAreLimited() throws {
        var schedule = NotifySchedule()
        for number in 0..<40 { schedule.request(try job("zone\(number)"), due: 0) }
        let started = schedule.start(now: 0)
        #expect(started.count == NotifySchedule.maxInFlight && schedule.start(now: 5000).isEmpty)
        for job in started { schedule.finish(job, needsRetry: false, now: 5000) }
        #expect(schedule.start(now: 5000).count == 8)
    }
}

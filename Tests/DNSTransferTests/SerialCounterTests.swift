import DNSWire
import RegistryStore
import Testing

@testable import DNSTransfer

struct SerialCounterTests {
    private static let day: Int64 = 86_400_000

    /// Returns a time in milliseconds after January 2027.
    private func at(_ time: Int64, clockError: Int64 = 0) -> Moment {
        Moment(monotonic: time, unix: 1_800_000_000_000 + time + clockError)
    }

    /// Reads the serial after each of a number of changes, and returns the last one.
    private func change(_ counter: inout SerialCounter, times: Int, now: Moment) -> Serial {
        var last = counter.serial(now: now)
        for _ in 0..<times {
            counter.noteChange(now: now)
            let next = counter.serial(now: now)
            #expect(next.isAfter(last) && next.value != 0)
            last = next
        }
        return last
    }

    @Test(arguments: [-400 * day, 0, 365 * day, 1500 * day])
    func theFirstSerialFollowsTheHourlySerialOfEarlierReleases(time: Int64) {
        var counter = SerialCounter(policy: .init(), saved: nil, now: at(time))
        #expect(counter.serial(now: at(time)).isAfter(Serial(UInt32(at(time).unix / 3_600_000 * 3600))))
    }

    @Test(arguments: [nil, 7] as [UInt8?])
    func theSerialWrapsAround(marker: UInt8?) {
        let now = Moment(monotonic: 0, unix: 1_800_000_000_000)
        var counter = SerialCounter(policy: .init(marker: marker), saved: Serial(.max - 5), now: now)
        #expect(change(&counter, times: 10, now: now).value < 4096)
    }

    @Test func theSavedCeilingSurvivesACrashAndAClockThatStepsBack() throws {
        var counter = SerialCounter(policy: .init(), saved: nil, now: at(0))
        let ceiling = try #require(counter.ceiling(replacing: nil, now: at(0)))
        #expect(counter.ceiling(replacing: ceiling, now: at(1000)) == nil)
        let last = change(&counter, times: 3000, now: at(0))
        #expect(counter.ceiling(replacing: ceiling, now: at(0)) != nil)
        let later = at(1, clockError: -Self.day)
        var restarted = SerialCounter(policy: .init(), saved: ceiling, now: later)
        #expect(restarted.serial(now: later).isAfter(last))
    }

    @Test func withoutSavedStateTheClockCoversSixteenChangesASecond() {
        var counter = SerialCounter(policy: .init(), saved: nil, now: at(0))
        let last = change(&counter, times: 150, now: at(0))
        var restarted = SerialCounter(policy: .init(), saved: nil, now: at(10_000))
        #expect(restarted.serial(now: at(10_000)).isAfter(last))
    }

    @Test(arguments: [1, 1_799_000_000, 2_027_011_500, 3_000_000_000] as [UInt32])
    func withoutSavedStateTheSerialOfAFileZoneIncreasesAcrossARestart(fileSerial: UInt32) throws {
        let apex = try OwnerName("example.test")
        let serials = try [at(0), at(1000)].map { now in
            var table = SerialTable(topology: .standalone, refresh: 60_000, saved: [:])
            table.add(apex, fileSerial: Serial(fileSerial), now: now)
            let serial = table[apex]?.serial(now: now)
            return try #require(serial)
        }
        #expect(serials[0].isAfter(Serial(fileSerial)) && serials[1].isAfter(serials[0]))
    }

    @Test func anIdleZoneStaysComparableWithTheClockForYears() {
        var counter = SerialCounter(policy: .init(), saved: nil, now: at(0))
        var last = counter.serial(now: at(0))
        #expect(counter.serial(now: at(29 * Self.day)) == last)
        for month in 1...Int64(240) {
            let now = at(month * 30 * Self.day)
            let next = counter.serial(now: now)
            #expect(next.isAfter(last) && next.distance(from: .clock(unixMilliseconds: now.unix)) == 1)
            last = next
        }
    }

    @Test func anUncoordinatedNodeOvertakesAPeerThatAppliedAChangeLater() {
        var early = SerialCounter(policy: .init(marker: 1, reissueDelay: 30_000), saved: nil, now: at(0))
        var late = SerialCounter(policy: .init(marker: 2, reissueDelay: 30_000), saved: nil, now: at(0))
        let (first, other) = (early.serial(now: at(0)), late.serial(now: at(10_000)))
        #expect(other.isAfter(first) && early.serial(now: at(29_999)) == first)
        #expect(early.serial(now: at(30_000)).isAfter(other))
        let serials = Set(stride(from: 30_000, to: 3_600_000, by: 1000).map { early.serial(now: at($0)) })
        #expect(serials.count == 7)
    }
}

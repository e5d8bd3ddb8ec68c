import Testing

@testable import RegistryStore

struct HybridClockTests {
    private static let lead: Int64 = 7_200_000

    private static func moment(_ milliseconds: Int64) -> Moment {
        Moment(monotonic: milliseconds, unix: 1_700_000_000_000 + milliseconds)
    }

    @Test("A client's write beats the amendments of a write from the future", arguments: [true, false])
    func amendments(isOwn: Bool) {
        var writer = HybridClock(origin: 1)
        let written = writer.next(.write, over: nil, now: Self.moment(Self.lead))
        var amended = written
        for _ in 0..<5 { amended = writer.successor(.write, over: amended.hlc) }
        var clock = isOwn ? writer : HybridClock(origin: 2)
        let deleted = clock.next(.delete, over: written.hlc, now: Self.moment(10))
        #expect(deleted > amended && !deleted.isSameClientWrite(as: written))
    }

    @Test("A busy key lets the wall clock catch up", arguments: [0, 3_000] as [Int64])
    func busyKey(lead: Int64) {
        var clock = HybridClock(origin: 1)
        var version = clock.next(.write, over: nil, now: Self.moment(lead))
        for write in 0..<Int64(200_000) {
            let next = clock.next(.write, over: version.hlc, now: Self.moment(write / 20))
            if next <= version { Issue.record("write \(write) went back") }
            version = next
        }
        #expect(version.milliseconds == Self.moment(9_999).unix)
    }
}

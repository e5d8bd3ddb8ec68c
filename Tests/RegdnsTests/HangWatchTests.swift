import Testing

@testable import ServerRuntime
@testable import regdns

@Suite("Hang detection")
struct HangWatchTests {
    /// One sample of a component's progress counter, and whether the sample was taken late.
    struct Look {
        let count: UInt64?
        var isLate = false
    }

    /// A sequence of samples, and whether the component counts as hung after the last one.
    struct Row: CustomTestStringConvertible {
        let testDescription: String
        let looks: [Look]
        let hangs: Bool
    }

    private static func same(_ count: UInt64?, _ times: Int, isLate: Bool = false) -> [Look] {
        Array(repeating: Look(count: count, isLate: isLate), count: times)
    }

    private static let rows = [
        Row(testDescription: "it goes on", looks: (0..<100).map { Look(count: $0) }, hangs: false),
        Row(testDescription: "not yet long enough", looks: same(7, 5), hangs: false),
        Row(testDescription: "long enough", looks: same(7, 6), hangs: true),
        Row(testDescription: "it has gone on again", looks: same(7, 9) + [Look(count: 8)], hangs: false),
        Row(testDescription: "nothing is expected of it", looks: same(nil, 100), hangs: false),
        Row(testDescription: "it has yet to start", looks: same(nil, 100) + same(0, 5), hangs: false),
        Row(testDescription: "it has ended as it should", looks: same(7, 9) + [Look(count: nil)], hangs: false),
        Row(
            testDescription: "the process was suspended again and again",
            looks: (0..<20).flatMap { _ in same(7, 1, isLate: true) + [Look(count: 8)] }, hangs: false),
        Row(testDescription: "the machine is overloaded", looks: same(7, 20, isLate: true), hangs: false),
        Row(testDescription: "it is so for long", looks: same(7, 31, isLate: true), hangs: true),
    ]

    @Test(arguments: rows)
    func silence(row: Row) {
        var silence = StallCounter(parts: 2)
        var other: UInt64 = 0
        var hanging: [Int] = []
        for look in row.looks {
            other += 1
            hanging = silence.check([other, look.count], isLate: look.isLate)
        }
        #expect(hanging == (row.hangs ? [1] : []))
    }
}

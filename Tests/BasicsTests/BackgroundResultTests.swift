import Basics
import Testing

struct BackgroundResultTests {
    @Test("The result is the same whichever thread runs the work", arguments: [true, false])
    func one(isLong: Bool) {
        for number in 0..<200 {
            let ahead = BackgroundResult(isLong: isLong) { number * 2 }
            #expect(ahead.take() == number * 2)
        }
    }

    @Test("Parts are yielded in order, each exactly once", arguments: [0, 1, 2, 3, 5, 100])
    func parts(count: Int) {
        #expect(Array(PrefetchingSequence(count: count) { $0 * $0 }) == (0..<count).map { $0 * $0 })
    }
}

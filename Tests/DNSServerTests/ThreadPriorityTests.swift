import Foundation
import Glibc
import Testing

@testable import DNSServer

/// Raising and lowering a DNS thread's scheduling priority.
@Suite struct ThreadPriorityTests {
    /// `ran` is the CPU time in milliseconds during a 50 ms interval.
    @Test(arguments: [(0, true), (37, true), (38, false), (50, false)])
    func share(ran: Int64, isRaised: Bool) {
        var threadPriority = ThreadPriority()
        #expect(threadPriority.evaluate(now: 1_000, ran: 7_000_000) == nil)
        #expect(threadPriority.evaluate(now: 1_050, ran: 7_000_000 + ran * 1_000_000) == isRaised)
    }

    private static var level: Int32 { getpriority(.init(PRIO_PROCESS.rawValue), 0) }

    @Test("A thread raises its priority if permitted, and lowers it under high CPU usage")
    func levels() async {
        let levels = await withCheckedContinuation { continuation in
            // Use a dedicated thread, because the nice level is per thread.
            Thread.detachNewThread {
                var levels = [Self.level]
                var threadPriority = ThreadPriority()
                threadPriority.adjust(now: 0)
                threadPriority.adjust(now: 10_000)
                levels.append(Self.level)
                #expect(threadPriority.isRaised == (levels[0] == 0 && levels[1] == -20))
                let end = ContinuousClock.now + .milliseconds(200)
                while ContinuousClock.now < end {}
                // Report only 50 ms as elapsed, so that the thread appears fully busy.
                threadPriority.adjust(now: 10_050)
                levels.append(Self.level)
                continuation.resume(returning: levels)
            }
        }
        #expect(levels[1] == levels[0] || levels[1] == -20)
        #expect(levels[2] == levels[0])
    }
}

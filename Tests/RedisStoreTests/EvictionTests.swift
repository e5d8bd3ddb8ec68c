import Logging
import RegdnsTestKit
import Testing

@testable import RedisStore

struct EvictionTests {
    @Test func onlyNewEvictionsDegradeTheNodeAndOnlyForAWhile() {
        let clock = VirtualClock()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let monitor = EvictionMonitor(clock: clock.registryClock, logger: logger)
        monitor.take(policy: "volatile-lru", evictedKeys: 40)
        #expect(monitor.warning?.contains("volatile-lru") == true && monitor.problem == nil)
        monitor.noteNewConnection()
        monitor.take(policy: "volatile-lru", evictedKeys: 90)
        #expect(monitor.problem == nil, "another server has its own count")
        for count: Int64 in [92, 95] { monitor.take(policy: "volatile-lru", evictedKeys: count) }
        #expect(monitor.problem?.contains("evicted 5 keys") == true)
        clock.advance(milliseconds: EvictionMonitor.problemMilliseconds)
        #expect(monitor.problem == nil)
    }
}

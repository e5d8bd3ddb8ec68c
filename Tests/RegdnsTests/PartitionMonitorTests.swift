import Testing

@testable import ClusterNode

struct PartitionMonitorTests {
    @Test(arguments: [(3, 2, false), (3, 1, true), (2, 1, true), (5, 2, true), (1, 1, false)])
    func aMinorityIsReportedForADay(size: Int, present: Int, isMinority: Bool) {
        var monitor = PartitionMonitor()
        monitor.record(present: size, now: 0)
        monitor.record(present: present, now: PartitionMonitor.retention - 1)
        #expect((monitor.problem != nil) == isMinority)
        monitor.record(present: present, now: PartitionMonitor.retention)
        #expect(monitor.problem == nil)
    }

    @Test func nodesThatLeaveAreNotMissed() {
        var monitor = PartitionMonitor()
        monitor.record(present: 2, now: 0)
        monitor.recordLeave()
        monitor.record(present: 1, now: 1)
        #expect(monitor.problem == nil)
    }
}

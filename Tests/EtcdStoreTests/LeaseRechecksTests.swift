import RegistryStore
import Testing

@testable import EtcdStore

@Suite("Leases that are read again")
struct LeaseRechecksTests {
    @Test("Ended leases are dropped even if no recheck ever runs, and live ones keep their order")
    func pruning() {
        var rechecks = LeaseRechecks()
        for number: Int64 in 1...20_000 {
            rechecks.add(.init(lease: LeaseID(number), due: number)) { $0.rawValue <= 3 }
        }
        #expect(rechecks.count < 6 + LeaseRechecks.slack)
        #expect((0..<4).map { _ in rechecks.take(dueAt: 100)?.lease.rawValue } == [1, 2, 3, nil])
    }
}

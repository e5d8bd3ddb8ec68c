import RegistryStore
import Testing

@testable import EtcdStore

@Suite("Revisions that wait for the cause of a removal")
struct HeldRevisionsTests {
    private func removal(_ revision: Int64) -> FollowerCore.Batch {
        .init(revision: revision, changes: [.delete(key: [1])])
    }

    /// Each odd revision ends the lease of that number.
    private func odd(_ batch: FollowerCore.Batch) -> LeaseID? {
        batch.revision % 2 == 1 ? LeaseID(batch.revision) : nil
    }

    private func release(_ held: inout HeldRevisions, at now: Int64 = 0) -> [String] {
        var released: [String] = []
        while let batch = held.release(now: now, endedLease: odd), case .delete(_, let cause) = batch.changes[0] {
            released.append("\(batch.revision) \(cause)")
        }
        return released
    }

    private func queries(_ held: inout HeldRevisions) -> [HeldRevisions.Query] {
        var queries: [HeldRevisions.Query] = []
        while let query = held.nextQuery(endedLease: odd) { queries.append(query) }
        return queries
    }

    @Test("Reads overlap, and revisions stay in order")
    func order() {
        var held = HeldRevisions()
        held.add((2...5).map(removal), now: 0)
        #expect(release(&held) == ["2 unknown"])
        let asked = queries(&held)
        #expect(asked.map(\.revision) == [3, 5])
        held.finish(asked[1], hasOutlivedKeys: true)
        #expect(release(&held).isEmpty && queries(&held).isEmpty)
        held.finish(asked[0], hasOutlivedKeys: false)
        #expect(release(&held) == ["3 unknown", "4 unknown", "5 deleted"])
    }

    @Test("A removal is examined again once the put of its key has been applied", arguments: [nil, LeaseID(9)])
    func heldPut(formerLease: LeaseID?) {
        var held = HeldRevisions()
        held.add([removal(1)], now: 0)
        if let query = held.nextQuery(endedLease: { _ in formerLease }) { held.finish(query, hasOutlivedKeys: true) }
        #expect(release(&held).isEmpty)
        #expect(queries(&held).map(\.lease) == [LeaseID(1)])
        held.stopWaiting()
        #expect(release(&held) == ["1 unknown"])
    }

    @Test("The wait, the revisions and the open reads are limited")
    func limits() {
        var held = HeldRevisions()
        held.add((0...Int64(HeldRevisions.maxCount)).map { removal(2 * $0 + 1) }, now: 0)
        let asked = queries(&held)
        #expect(asked.count == HeldRevisions.maxOpenQueries)
        #expect(release(&held, at: HeldRevisions.maxWaitMilliseconds - 1) == ["1 unknown"])
        held.finish(asked[0], hasOutlivedKeys: true)
        #expect(queries(&held).count == 1)
        #expect(release(&held, at: HeldRevisions.maxWaitMilliseconds).first == "3 unknown" && held.count == 0)
    }
}

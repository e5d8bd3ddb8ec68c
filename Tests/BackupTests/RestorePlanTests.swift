import Testing

@testable import BackupAPI

@Suite("The plan of a restore")
struct RestorePlanTests {
    private func id(_ name: String) -> EntryID { EntryID(.key, name: Array(name.utf8)) }

    @Test(arguments: [false, true])
    func outcomes(prunes: Bool) {
        var plan = RestorePlan(namespace: "default", prunes: prunes)
        let added = ["missing", "changed", "same", "same"].map { plan.add(id($0), line: [1]) }
        #expect(added == [true, true, true, false])
        plan.compare(id("changed"), line: [2])
        plan.compare(id("extra"), line: [1])
        plan.compare(id("same"), line: [1])
        let expected: [RestorePlan.Outcome] = [.created, .updated, .unchanged] + (prunes ? [.deleted] : [])
        #expect(plan.steps.map(\.outcome) == expected)
        #expect(plan.batches(.write) == [[0, 1, 2]], "unchanged entries are written too")
        #expect(plan.batches(.prune) == (prunes ? [[3]] : []))

        plan.record([RestoreResult(.skipped), RestoreResult(.failed)], for: [0, 1])
        #expect(plan.count(.skipped) == 1)
        #expect(plan.batches(.write, where: { $0.outcome == .failed }) == [[1]])
        plan.record([RestoreResult(.ok)], for: [1])
        #expect(plan.count(.updated) == 1)
    }

    @Test(arguments: [(300, 1, [256, 44]), (3, 200_000, [2, 1]), (2, 600_000, [1, 1])])
    func batchesAreLimited(entries: Int, bytes: Int, sizes: [Int]) {
        var plan = RestorePlan(namespace: "default", prunes: false)
        for number in 0..<entries { _ = plan.add(id("\(number)"), line: [UInt8](repeating: 0, count: bytes)) }
        #expect(plan.batches(.write).map(\.count) == sizes)
    }

    @Test func messagesRoundTrip() {
        let operations: [RestoreOperation] = [
            .put(line: Array(#"{"key":"ä\n"}"#.utf8)), .delete(EntryID(.key, name: [0xFF, 0])),
            .delete(EntryID(.instance, name: [0x61], instance: [0x62])),
        ]
        #expect(RestoreOperation.decode(RestoreOperation.encode(operations)) == operations)
        #expect(RestoreOperation.decode(Array(#"{"operations":[{"put":1}]}"#.utf8)) == nil)
        let results = [RestoreResult(.ok), RestoreResult(.skipped, reason: "locked")]
        #expect(RestoreResult.decode(RestoreResult.encode(results), count: 2) == results)
        #expect(RestoreResult.decode(RestoreResult.encode(results), count: 3) == nil)
    }
}

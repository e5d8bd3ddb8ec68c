import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Limits on the work done during one hold of the store's lock.
struct LockStepsTests {
    /// The documented maximum number of steps, for every request except deletes of more keys than this.
    private static let bound = 10_000
    private static let keys = 12_000

    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let run: @Sendable (Fixture) async throws -> Void

        init(_ name: String, _ run: @escaping @Sendable (Fixture) async throws -> Void) {
            testDescription = name
            self.run = run
        }
    }

    private static func range(_ limit: Int, at revision: Int64? = nil) -> Step {
        .range(namespace: .default, lower: [1], upper: nil, limit: limit, at: revision)
    }

    private static func put(_ number: Int) -> Step {
        .intent(.put(namespace: .default, key: Array("w\(number)".utf8), value: .bytes([1]), lease: .permanent))
    }

    private static func all(_ holds: @escaping @Sendable (Entry) -> Bool) -> StepCondition {
        StepCondition(namespace: .default, lower: [1], upper: nil) { $0.allSatisfy(holds) }
    }

    static let cases: [Case] = [
        Case("a range of all keys, now and in the past") { fixture in
            let now = fixture.registry.range(namespace: .default, lower: [], upper: nil)
            #expect(now.entries.count == keys)
            let past = try fixture.registry.range(namespace: .default, lower: [], upper: nil, at: 1)
            #expect(past.entries.count == 1000)
        },
        Case("nested transactions that read ranges of the past") { fixture in
            let inner = Step.branch(conditions: [], then: Array(repeating: range(1, at: 2), count: 60), otherwise: [])
            let (results, _) = try fixture.registry.transact(Array(repeating: inner, count: 4))
            guard case .branch(true, let ranges)? = results.last, case .range(let found)? = ranges.last else {
                Issue.record("no range")
                return
            }
            #expect(found.entries.count == 1 && found.totalCount == 2000)
        },
        Case("a transaction that compares all keys, reads them and writes as much as it may") { fixture in
            let writes = (0..<fixture.registry.limits.maxWritesPerTransaction).map { put($0) }
            let (results, _) = try fixture.registry.transact([
                .branch(
                    conditions: Array(repeating: all { $0.putCount == 1 }, count: 20),
                    then: Array(repeating: range(.max), count: 20) + writes, otherwise: [])
            ])
            guard case .branch(true, let done)? = results.first else {
                Issue.record("a condition did not hold")
                return
            }
            #expect(done.count == writes.count + 20)
        },
        Case("a deletion of 10,000 keys") { fixture in
            let last = try #require(
                fixture.registry.range(namespace: .default, lower: [], upper: nil, limit: bound + 1).entries.last)
            let receipt = try fixture.registry.apply([.deleteRange(namespace: .default, lower: [], upper: last.key)])
            #expect(receipt.changes.count == bound)
        },
        Case("lists of instances, services and leases") { fixture in
            #expect(fixture.registry.instances(namespace: .default).count == keys)
            #expect(fixture.registry.instances(namespace: .default, service: "big").count == keys / 2)
            #expect(fixture.registry.serviceNames(namespace: .default).count == keys / 2 + 1)
            #expect(fixture.registry.leases(includingOwn: true).count == keys)
            #expect(fixture.registry.ownerNodes() == ["node-1"])
        },
        Case("the history: resumed from, compacted") { fixture in
            #expect(try fixture.registry.changes(after: 0, limit: 1000).count == 1)
            try fixture.registry.compact(through: fixture.registry.revision)
            #expect(fixture.registry.counts().feedEvents == 0)
        },
        Case("the journal of everything") { fixture in
            fixture.registry.startJournal(maxCount: 10, isFullSnapshot: true)
            let group = try #require(fixture.registry.takeCommitGroup())
            #expect(group.isFullSnapshot && group.notes.count == keys)
        },
        Case("a session with a peer that has nothing") { fixture in
            fixture.registry.startReplicating()
            var source = fixture.registry.openSync(to: CausalContext(limits: fixture.registry.limits))
            var operations = 0
            while let page = fixture.registry.nextPage(of: &source) { operations += page.operations.count }
            #expect(operations == keys)
        },
        Case("the drain of a host, in a namespace with raw values") { fixture in
            try fixture.put(fixture.key("raw/a"), #"{"host":"DB.example"}"#)
            try fixture.registry.apply([.drain(.host(.name("db.example")))])
            let drained = fixture.registry.instances(on: .name("db.Example"), in: .default)
            #expect(drained.map(\.status) == ["OUT_OF_SERVICE"])
        },
        Case("a pause, after which all leases expire together") { fixture in
            fixture.clock.advance(milliseconds: 90_000)
            #expect(fixture.registry.extendLeases(afterPause: 90_000))
            #expect(fixture.registry.expireDue() == nil)
            fixture.clock.advance(milliseconds: 60_000)
            var finished = 0
            while let receipt = fixture.registry.expireDue() { finished += receipt.changes.count }
            #expect(finished == keys)
        },
        Case("the end of leases with many keys each at one moment") { fixture in
            for lease in 1...12 {
                _ = try fixture.registry.grantLease(id: LeaseID(Int64(lease)), milliseconds: 5_000)
                try fixture.registry.apply(
                    (0..<1000).map { number in
                        .put(
                            namespace: .default, key: Array("/leased/\(lease)/\(number)".utf8), value: .bytes([1]),
                            lease: .shared(LeaseID(Int64(lease))))
                    })
            }
            fixture.clock.advance(milliseconds: 5_000)
            #expect(fixture.registry.expireDue()?.changes.count == 12_000)
        },
    ]

    @Test("No request exceeds the documented number of steps per lock hold", arguments: cases)
    func bounded(test: Case) async throws {
        let fixture = try Fixture()
        for start in stride(from: 0, to: Self.keys, by: 1000) {
            try fixture.registry.apply(
                (start..<start + 1000).map { number in
                    fixture.registration(
                        number % 2 == 0 ? "big" : "s\(number)", "i\(number)", lease: .own(milliseconds: 60_000))
                })
        }
        try await test.run(fixture)
        let steps = fixture.registry.counts().lockSteps
        #expect(steps.maxSteps <= Self.bound)
        #expect(steps.total > 0 && steps.holds.reduce(0, +) > 0)
        #expect(fixture.inconsistency == nil)
    }

    @Test("A transaction with too many steps or writes is rejected with the limit's name")
    func refusals() throws {
        let registry = try Fixture().registry
        let limits = registry.limits
        let (steps, writes) = (limits.maxStepsPerTransaction, limits.maxWritesPerTransaction)
        #expect(throws: RegistryError.limitExceeded(limit: "transaction_steps", value: steps + 1, bound: steps)) {
            try registry.transact(Array(repeating: Self.range(1), count: steps + 1))
        }
        #expect(throws: RegistryError.limitExceeded(limit: "transaction_writes", value: writes + 1, bound: writes)) {
            try registry.transact((0...writes).map { Self.put($0) })
        }
        #expect(registry.revision == 0)
    }
}

import RegdnsTestKit
import Synchronization
import Testing

@testable import RegistryStore

/// Conditions over many keys are evaluated outside the lock, but must still reflect writes made before the transaction
/// runs.
struct LongConditionTests {
    private static let keys = 2_000

    private static func key(_ number: Int) -> [UInt8] { Array("k\(1000 + number)".utf8) }

    private static func put(_ number: Int, _ value: String) -> Intent {
        .put(namespace: .default, key: key(number), value: .bytes(Array(value.utf8)), lease: .permanent)
    }

    /// Returns a condition that no value is `bad`. It calls `onLook` when given a page of entries, which only happens
    /// outside the lock.
    private static func noneIsBad(_ onLook: @escaping @Sendable () -> Void) -> StepCondition {
        StepCondition(namespace: .default, lower: Array("k".utf8), upper: Array("l".utf8)) { entries in
            if entries.count > 1 { onLook() }
            return entries.allSatisfy { StoreCore.value(of: $0) != Array("bad".utf8) }
        }
    }

    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let before: [Intent]
        /// Concurrent writes made while the condition is being evaluated.
        let meanwhile: [Intent]
        let holds: Bool
    }

    static let cases = [
        Case(testDescription: "nothing", before: [], meanwhile: [], holds: true),
        Case(testDescription: "a good one", before: [], meanwhile: [put(3, "good")], holds: true),
        Case(testDescription: "a bad one behind the look", before: [], meanwhile: [put(3, "bad")], holds: false),
        Case(
            testDescription: "another range", before: [],
            meanwhile: [
                .put(namespace: .default, key: [1], value: .bytes(Array("bad".utf8)), lease: .permanent)
            ], holds: true),
        Case(testDescription: "still bad", before: [put(9, "bad")], meanwhile: [put(8, "good")], holds: false),
        Case(testDescription: "good again", before: [put(9, "bad")], meanwhile: [put(9, "good")], holds: true),
        Case(
            testDescription: "bad elsewhere", before: [put(9, "bad")],
            meanwhile: [
                put(9, "good"), put(1900, "bad"),
            ], holds: false),
        Case(
            testDescription: "gone", before: [put(9, "bad")],
            meanwhile: [
                .delete(namespace: .default, key: key(9))
            ], holds: true),
    ]

    @Test("A condition reflects the state at the time that the transaction runs", arguments: cases)
    func meanwhile(test: Case) throws {
        let registry = try Fixture().registry
        try registry.apply((0..<Self.keys).map { Self.put($0, "good") })
        if !test.before.isEmpty { try registry.apply(test.before) }
        let once = Once()
        let condition = Self.noneIsBad {
            if once.take() { _ = try? registry.apply(test.meanwhile) }
        }
        let (results, _) = try registry.transact([.branch(conditions: [condition], then: [], otherwise: [])])
        guard case .branch(let holds, _)? = results.first else {
            Issue.record("\(results)")
            return
        }
        #expect(holds == test.holds)
    }

    @Test("A key deleted after its condition was evaluated counts as absent")
    func gone() throws {
        let registry = try Fixture().registry
        // Exceed the byte budget for evaluation under the lock, so that all conditions are evaluated outside it.
        let long = Array("k".utf8) + [UInt8](repeating: 0x20, count: 1_000_000)
        try registry.apply(
            (0..<6).map { .put(namespace: .default, key: Self.key($0), value: .bytes(long), lease: .permanent) })
        try registry.apply([.put(namespace: .default, key: [1], value: .bytes([1]), lease: .permanent)])
        let once = Once()
        let longOnes = StepCondition(namespace: .default, lower: Array("k".utf8), upper: Array("l".utf8)) { _ in true }
        let isThere = StepCondition(namespace: .default, lower: [1], upper: [1, 0]) { entries in
            // The first call happens outside the lock, so it can delete the key concurrently.
            if !entries.isEmpty, once.take() { _ = try? registry.apply([.delete(namespace: .default, key: [1])]) }
            return !entries.isEmpty
        }
        let (results, _) = try registry.transact([
            .branch(conditions: [longOnes, isThere], then: [], otherwise: [])
        ])
        guard case .branch(false, _)? = results.first else {
            Issue.record("\(results)")
            return
        }
    }

    @Test("A transaction fails without writing if its condition is invalidated on every attempt")
    func givenUp() throws {
        let registry = try Fixture().registry
        try registry.apply((0..<Self.keys).map { Self.put($0, "good") })
        let condition = Self.noneIsBad {
            // Make more changes than can be revalidated under the lock.
            _ = try? registry.apply((0..<1000).map { Self.put($0, "good") })
        }
        let write = Step.intent(Self.put(0, "written"))
        let error = refusal {
            _ = try registry.transact([.branch(conditions: [condition], then: [write], otherwise: [write])])
        }
        guard case .limitExceeded("transaction_looks", _, _)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(
            registry.entry(namespace: .default, key: Self.key(0)).map { StoreCore.value(of: $0) } == Array("good".utf8))
    }
}

/// Returns true only to the first caller.
private final class Once: Sendable {
    private let isTaken = Atomic<Bool>(false)
    func take() -> Bool { !isTaken.exchange(true, ordering: .relaxed) }
}

import Testing

@testable import EtcdStore

struct RecoveryGateTests {
    struct Scenario: CustomTestStringConvertible, Sendable {
        let testDescription: String
        /// The age of the mark in each second.
        let idle: [Int64]
        var terms: [UInt64] = []
        var claims: [Int64?] = []
        var canRestore = true
        var isStarting = false
        let steps: [RecoveryGate.Step]
    }

    @Test(
        "A node resumes only once another has renewed the mark, and recovers only if no other does",
        arguments: [
            Scenario(testDescription: "an outage", idle: [9_500], steps: [.recover]),
            Scenario(testDescription: "another node serves", idle: [500, 500], steps: [.awaitOthers, .resume]),
            Scenario(
                testDescription: "a stalled cluster reads an old renewal", idle: [500, 1_500, 2_500, 3_500, 4_500],
                steps: [.awaitOthers, .awaitOthers, .awaitOthers, .awaitOthers, .recover]),
            Scenario(
                testDescription: "an election is not a renewal", idle: [2_500, -500, 500], terms: [1, 2, 2],
                steps: [.awaitOthers, .awaitOthers, .awaitOthers]),
            Scenario(
                testDescription: "another node recovers", idle: [9_500, 10_500, 11_500, 12_500, 500],
                claims: [1, 2, 3, 4, nil], steps: Array(repeating: .awaitRecovery, count: 4) + [.resume]),
            Scenario(
                testDescription: "an abandoned claim", idle: [9_500, 10_500, 11_500, 12_500], claims: [1, 1, 1, 1],
                steps: Array(repeating: .awaitRecovery, count: 3) + [.recover]),
            Scenario(
                testDescription: "an outdated copy", idle: (0...6).map { 9_500 + $0 * 1_000 }, canRestore: false,
                steps: Array(repeating: .awaitOthers, count: 6) + [.recover]),
            Scenario(testDescription: "a parting copy", idle: [500], isStarting: true, steps: [.recover]),
        ])
    func steps(_ scenario: Scenario) {
        var gate = RecoveryGate(isStarting: scenario.isStarting)
        let steps = scenario.idle.enumerated().map { second, idle in
            let (term, time) = (scenario.terms.dropFirst(second).first ?? 1, Int64(second) * 1_000)
            let reading = RecoveryGate.Reading(
                idle: idle, terms: (term, term), sentAt: time, receivedAt: time,
                claimRevision: scenario.claims.dropFirst(second).first ?? nil)
            return gate.step(after: reading, canRestore: scenario.canRestore)
        }
        #expect(steps == scenario.steps)
    }
}

/// A period of real time, such as a lease in another process, within which a test must complete some steps.
///
/// If the machine is too slow for the period, the results of those steps prove nothing. The scenario then starts over
/// with a longer period. Only the measured time decides this, so a wrong result within the period still fails the test.
package struct RealDeadline: Sendable {
    private struct Missed: Error, CustomStringConvertible {
        let description: String
    }

    private static let longestSeconds: Int = 20

    /// The length of the period.
    package let seconds: Int

    /// Runs the scenario with a period of `seconds`, and with twice the period each time that it misses it.
    package static func run(seconds: Int, _ scenario: (RealDeadline) async throws -> Void) async throws {
        do {
            try await scenario(RealDeadline(seconds: seconds))
        } catch is Missed where 2 * seconds <= longestSeconds {
            try await run(seconds: 2 * seconds, scenario)
        }
    }

    /// Runs steps that begin the period and must end within it. Check their results after this returns.
    package func meet<Value>(_ steps: () async throws -> Value) async throws -> Value {
        let start: ContinuousClock.Instant = .now
        let result: Result<Value, any Error>
        do { result = .success(try await steps()) } catch { result = .failure(error) }
        let elapsed: Duration = .now - start
        guard elapsed < .seconds(seconds) else { throw Missed(description: "\(elapsed) for steps of \(seconds) s") }
        return try result.get()
    }

    /// Waits until a period that has already begun is over.
    package func pass() async throws { try await Task.sleep(for: .seconds(seconds) + .milliseconds(300)) }
}

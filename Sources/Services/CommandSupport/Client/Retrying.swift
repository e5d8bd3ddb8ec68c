import RegistryClient
package import Settings

extension RegdnsError {
    /// Whether the server did not process the request because of a rate limit.
    var isRateLimited: Bool { status == 429 }

    /// Whether the same request may succeed later.
    package var isTemporary: Bool {
        guard let status else { return true }
        return status >= 500 || status == 408 || isRateLimited
    }
}

/// Repeats a request for up to five seconds while it fails with an error that `shouldRetry` accepts, or until the task
/// is cancelled.
func retrying<Result>(
    if shouldRetry: (RegdnsError) -> Bool, _ request: () async throws(RegdnsError) -> Result
) async throws(RegdnsError) -> Result {
    let deadline: ContinuousClock.Instant = .now + .seconds(5)
    while true {
        do throws(RegdnsError) {
            return try await request()
        } catch {
            guard shouldRetry(error), .now < deadline,
                (try? await Task.sleep(for: .milliseconds(Int.random(in: 100...400)))) != nil
            else { throw error }
        }
    }
}

extension ManagedRegistration {
    /// Deregisters the instance even if the server is restarting or busy, and even if the task is cancelled.
    package func deregisterRetrying(exitStatus: Int32 = 0) async throws(UserError) {
        let attempts = Task { () async -> UserError? in
            do throws(RegdnsError) {
                try await retrying(if: \.isTemporary) { () async throws(RegdnsError) in
                    try await deregister(exitStatus: exitStatus)
                }
                return nil
            } catch {
                return UserError(error)
            }
        }
        if let error = await attempts.value { throw error }
    }
}

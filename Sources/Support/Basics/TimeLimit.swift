/// Returns nil if `operation` fails or takes longer than `limit`. Unlike a task group, this does not wait for an
/// operation that ignores cancellation, such as one in `getaddrinfo`.
package func withTimeLimit<Value: Sendable>(
    _ limit: Duration, _ operation: @escaping @Sendable () async throws -> Value?
) async -> Value? {
    let (results, continuation) = AsyncStream.makeStream(of: Value?.self)
    let work = Task { continuation.yield(try? await operation()) }
    let timer = Task {
        try await Task.sleep(for: limit)
        continuation.finish()
    }
    defer {
        work.cancel()
        timer.cancel()
    }
    for await result in results { return result }
    return nil
}

/// Returns nil if `operation` fails or takes longer than `limit`. Unlike a task group, this does not wait for an
/// operation that ignores cancellation, such as one in `getaddrinfo`.
func withTimeLimit<Value: Sendable>(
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

extension Sequence where Element: Hashable & Sendable {
    /// Runs `operation` for all distinct elements concurrently.
    func concurrently<Value: Sendable>(_ operation: @escaping @Sendable (Element) async -> Value) async -> [Element:
        Value]
    {
        await withTaskGroup(of: (Element, Value).self) { group in
            for element in Set(self) { group.addTask { (element, await operation(element)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}

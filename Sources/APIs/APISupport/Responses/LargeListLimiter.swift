import Basics
package import HTTPServer
import NIOCore

/// Limits how many large lists are built concurrently across all APIs: half the number of cores, and at most four.
///
/// This leaves CPU for other requests and limits the memory used before a response is charged to the budget. A client
/// that disconnects while queued costs only its queue entry.
package final class LargeListLimiter: Sendable {
    /// The process-wide instance.
    package static let shared = LargeListLimiter()
    /// The item count from which a list counts as large. Such a list takes a few milliseconds to build.
    package static let items = 1_000

    private let semaphore: AsyncSemaphore

    init(_ count: Int = min(System.coreCount / 2, 4)) { semaphore = AsyncSemaphore(count) }

    /// The number of queued requests.
    package var waitingCount: Int { semaphore.waitingCount }

    /// Runs `write`, first waiting for a slot if the list is large.
    ///
    /// - Parameter count: The number of items that `write` examines.
    /// - Throws: A 503 if the client disconnects while the request is queued.
    package nonisolated(nonsending) func write<List>(
        of count: Int, _ write: () async throws(APIError) -> List
    ) async throws(APIError) -> List {
        guard count >= Self.items else { return try await write() }
        guard let list = try await semaphore.takeUnlessCancelled(write) else {
            throw APIError(
                .serviceUnavailable, "List request cancelled",
                detail: "the client closed the connection while the request was queued behind other large lists")
        }
        return list
    }
}

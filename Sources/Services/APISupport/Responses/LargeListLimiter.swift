import Basics
package import HTTPServer
import NIOCore
package import RegistryStore
import Synchronization

/// Runs the expensive part of requests, such as a large list or a filter, on threads of its own, for all APIs.
///
/// A namespace can occupy half as many threads as there are cores, and at most four. There is one more thread than
/// that, so that another namespace does not wait, and queued namespaces take turns. This leaves the event loops and the
/// shared task pool to other requests, and limits the memory used before a response is charged to the budget.
///
/// The queue needs no limit of its own, because connections already limit the waiting requests.
package final class LargeListLimiter: Sendable {
    /// The process-wide instance.
    package static let shared = LargeListLimiter()
    /// The item count from which a list counts as large. Such a list takes a few milliseconds to build.
    package static let items = 1_000

    /// The requests of one namespace that are running or queued.
    private struct Tenant {
        let permits: AsyncSemaphore
        var requestCount = 0
    }

    private let threadsPerTenant: Int
    private let tenants = Mutex<[Namespace: Tenant]>([:])
    /// Only requests that hold a permit of their namespace wait here, which makes this FIFO queue fair.
    private let permits: AsyncSemaphore
    private let idleThreads: Mutex<[ThreadExecutor]>

    init(_ count: Int = min(System.coreCount / 2, 4)) {
        threadsPerTenant = max(1, count)
        permits = AsyncSemaphore(threadsPerTenant + 1)
        idleThreads = Mutex((0...threadsPerTenant).map { _ in ThreadExecutor(label: "large-lists") })
    }

    /// The number of queued requests.
    package var waitingCount: Int {
        tenants.withLock { $0.values.reduce(permits.waitingCount) { $0 + $1.permits.waitingCount } }
    }

    /// Runs `write`, first waiting for a thread if the list is large. Calls must not be nested.
    ///
    /// - Parameter count: The number of items that `write` examines.
    /// - Throws: A 503 if the client disconnects while the request is queued.
    package nonisolated(nonsending) func write<List>(
        of count: Int, for namespace: Namespace, _ write: () async throws(APIError) -> List
    ) async throws(APIError) -> List {
        guard count >= Self.items else { return try await write() }
        guard let list = try await run(for: namespace, write) else {
            throw APIError(
                .serviceUnavailable, "List request cancelled",
                detail: "the client closed the connection while the request was queued behind other large lists")
        }
        return list
    }

    /// Runs `work` on one of the threads. Returns nil without running it if the task is cancelled while it is queued.
    package nonisolated(nonsending) func run<Output, Failure: Error>(
        for namespace: Namespace, _ work: () async throws(Failure) -> Output
    ) async throws(Failure) -> Output? {
        let ownPermits = tenants.withLock { tenants in
            var tenant = tenants[namespace] ?? Tenant(permits: AsyncSemaphore(threadsPerTenant))
            tenant.requestCount += 1
            tenants[namespace] = tenant
            return tenant.permits
        }
        defer {
            tenants.withLock { tenants in
                tenants[namespace]?.requestCount -= 1
                if tenants[namespace]?.requestCount == 0 { tenants[namespace] = nil }
            }
        }
        let output = try await ownPermits.takeUnlessCancelled { () async throws(Failure) -> Output? in
            try await permits.takeUnlessCancelled { () async throws(Failure) -> Output in
                let thread = idleThreads.withLock { $0.popLast() }
                defer { if let thread { idleThreads.withLock { $0.append(thread) } } }
                return try await withTaskExecutorPreference(thread) { () async throws(Failure) -> Output in
                    try await work()
                }
            }
        }
        return output ?? nil
    }
}

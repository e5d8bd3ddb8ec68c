import APISupport
import Basics
import GRPC
import NIOCore
import RegistryStore

/// Builds a tenant's large responses one at a time, on the threads of `LargeListLimiter`. Other clients on an event
/// loop are not blocked, and at most one of its responses exists that is not yet charged to the memory budget.
struct LargeResponseBuilder {
    /// The number of keys above which a response counts as large. Building a response of this size takes about a
    /// millisecond.
    static let keys = 1000

    private let namespace: Namespace
    private let semaphore = AsyncSemaphore(1)

    init(namespace: Namespace) { self.namespace = namespace }

    /// A cancelled task runs `body` without waiting, so `body` must handle cancellation.
    func make<Output: Sendable, Failure: Error>(
        _ body: @Sendable () throws(Failure) -> Output
    ) async throws(Failure) -> Output {
        try await semaphore.take { () async throws(Failure) -> Output in
            if let output = try await LargeListLimiter.shared.run(for: namespace, body) { return output }
            return try body()
        }
    }
}

extension V3Context {
    /// Builds a response immediately, or on `LargeResponseBuilder` if `isLarge` is true.
    ///
    /// - Parameter mayWrite: Whether the response must wait until its writes are durable.
    func respond(
        isLarge: Bool, mayWrite: Bool = false, _ body: @escaping @Sendable () throws(GRPCStatus) -> ByteBuffer
    ) throws(GRPCStatus) -> GRPCResponse {
        guard isLarge else { return mayWrite ? try durably(body) : .now(try body()) }
        let largeResponseBuilder = keyspace.largeResponseBuilder
        return .later { () throws(GRPCStatus) in
            let response = try await largeResponseBuilder.make { () throws(GRPCStatus) in
                // The call may have been cancelled while it was queued.
                if Task.isCancelled { throw GRPCStatus(.cancelled, "context canceled") }
                return try body()
            }
            if mayWrite { try await self.settle() }
            return response
        }
    }
}

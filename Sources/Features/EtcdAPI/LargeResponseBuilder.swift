import GRPC
import NIOCore

/// Builds large responses one at a time, off the event loops. Other clients on a loop are not blocked, and at most one
/// response exists that is not yet charged to the memory budget.
///
/// The queue needs no limit of its own, because connections already limit and count the waiting requests.
actor LargeResponseBuilder {
    /// The number of keys above which a response counts as large. Building a response of this size takes about a
    /// millisecond.
    static let keys = 1000

    func make<Output: Sendable, Failure: Error>(
        _ body: @Sendable () throws(Failure) -> Output
    ) throws(Failure) -> Output {
        try body()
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

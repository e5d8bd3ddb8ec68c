import DNSClient
import NIOCore

/// A query that waits for a connection or for its response.
final class PendingQuery {
    /// Unique within the pool.
    let number: Int
    let message: QueryMessage
    /// Fires at the deadline.
    var timer: Scheduled<Void>?
    /// The connection that carries the query, or nil while it waits for one.
    var connection: UpstreamConnection?
    /// The connection's `receivedCount` when the query was sent.
    var receivedCountAtSend = 0
    var retryCount = 0
    private var completion: ((Result<[UInt8], UpstreamError>) -> Void)?

    init(number: Int, message: QueryMessage, completion: @escaping (Result<[UInt8], UpstreamError>) -> Void) {
        self.number = number
        self.message = message
        self.completion = completion
    }

    /// Whether the caller has its result.
    var isComplete: Bool { completion == nil }

    func finish(_ result: Result<[UInt8], UpstreamError>) {
        timer?.cancel()
        timer = nil
        complete(result)
    }

    /// A query that has been sent keeps its timer, because its timeout is what reveals a dead connection.
    func cancel() {
        if connection == nil { finish(.failure(.cancelled)) } else { complete(.failure(.cancelled)) }
    }

    private func complete(_ result: Result<[UInt8], UpstreamError>) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}

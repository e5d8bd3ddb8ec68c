import DNSClient
import NIOCore

/// A query that waits for a connection or for its response.
final class PendingQuery {
    /// Unique within the pool. A query and its copy have complementary numbers, and the copy's is negative.
    let number: Int
    let message: QueryMessage
    let deadline: NIODeadline
    /// Fires at the deadline.
    var timer: Scheduled<Void>?
    /// The connection that carries the query, or nil while it waits for one.
    var connection: UpstreamConnection?
    /// The connection's `receivedCount` when the query was sent.
    var receivedCountAtSend = 0
    /// The query's position among those of its connection, from 1.
    var sequence: Int = 0
    var sendTime: NIODeadline = .distantPast
    var retryCount = 0
    var hasCopy: Bool = false
    private var completion: ((Result<[UInt8], UpstreamError>) -> Void)?

    init(
        number: Int, message: QueryMessage, deadline: NIODeadline,
        completion: @escaping (Result<[UInt8], UpstreamError>) -> Void
    ) {
        self.number = number
        self.message = message
        self.deadline = deadline
        self.completion = completion
    }

    var isCopy: Bool { number < 0 }
    var canBeCopied: Bool { !isComplete && !isCopy && !hasCopy }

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

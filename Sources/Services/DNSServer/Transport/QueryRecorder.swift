package import DNSWire

/// Receives one thread's queries and responses, for the query log or dnstap. It must neither block nor allocate.
package protocol QueryRecorder: AnyObject, Sendable {

    /// Whether a query answered at `now`, in monotonic milliseconds, may be wanted. Check this before gathering its
    /// metadata.
    func isDue(now: Int64) -> Bool

    /// Records a query and its response, which is empty if there was none. SAFETY: the buffers are valid only during
    /// the call.
    func record(
        _ metadata: QueryMetadata, _ query: UnsafeRawBufferPointer, _ answer: UnsafeRawBufferPointer, now: Int64)
}

/// Creates a recorder for one writer at a time.
package typealias QueryRecorderFactory = @Sendable () -> any QueryRecorder

extension QueryRecorder {
    /// Records a query and its response, given as arrays.
    package func record(_ metadata: QueryMetadata, _ query: [UInt8], _ answer: [UInt8], now: Int64) {
        unsafe query.withUnsafeBytes { query in
            unsafe answer.withUnsafeBytes { answer in unsafe record(metadata, query, answer, now: now) }
        }
    }
}

/// The client and server endpoints of a message. Unknown values are 0.
package struct MessageEndpoints: Sendable, BitwiseCopyable {
    package enum Encryption: Sendable, BitwiseCopyable { case tls, https }

    package var client = IPAddress.unspecified
    package var clientPort: UInt16 = 0
    package var server = IPAddress.unspecified
    package var serverPort: UInt16 = 0
    /// The protocol that encrypts the connection between them, if any.
    package var encryption: Encryption?

    /// The transport of a message that arrived over a connection.
    package var streamTransport: AnswerEngine.Transport {
        switch encryption {
        case nil: .tcp
        case .tls: .tls
        case .https: .https
        }
    }
}

/// The metadata of a recorded query.
package struct QueryMetadata: Sendable, BitwiseCopyable {
    package var endpoints: MessageEndpoints
    package var isTCP: Bool
    /// Whether this server sent the query upstream.
    package var isForwarded: Bool
    /// Nanoseconds since 1970-01-01 UTC.
    package var queryTime: Int64
    package var answeredAt: Int64
    /// The response size in bytes, or 0 if there was no response.
    package var answerLength = 0

    package init(
        endpoints: MessageEndpoints, isTCP: Bool, isForwarded: Bool = false, queryTime: Int64, answeredAt: Int64
    ) {
        (self.endpoints, self.isTCP, self.isForwarded) = (endpoints, isTCP, isForwarded)
        (self.queryTime, self.answeredAt) = (queryTime, answeredAt)
    }

    package var transport: AnswerEngine.Transport { isTCP ? endpoints.streamTransport : .udp }
}

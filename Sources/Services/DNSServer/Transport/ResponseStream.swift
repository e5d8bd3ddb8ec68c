/// Appends a transaction signature to each message of a `ResponseStream`.
package protocol MessageSigner: Sendable {
    /// The number of bytes that `sign` adds.
    var signatureSize: Int { get }

    /// Returns the next message of the stream with its signature.
    mutating func sign(_ message: [UInt8]) -> [UInt8]
}

/// Sends a handler's responses to the client, in order.
///
/// A message first gets its EDNS options and passes the rate limits. It is signed last, and does not change afterwards.
package struct ResponseStream: ~Copyable {
    package enum SendError: Error {
        /// The message is shorter than a header or longer than `maxMessageSize`.
        case invalidSize
        /// A UDP request can have only one response.
        case tooManyMessages
    }

    /// Writes one message to a TCP connection and returns when the kernel has accepted it.
    package typealias Writer = @Sendable ([UInt8]) async throws -> Void
    /// Applies `ResponseProtection.finish`, leaving a number of bytes free. Returns an empty array to drop the message.
    package typealias Finisher = @Sendable ([UInt8], _ reserved: Int) -> [UInt8]

    /// The size of a response that has only the longest question and an OPT record with an extended error.
    private static var maxEmptyResponseSize: Int { WireFormat.headerSize + 259 + WireFormat.optSize + 6 }

    /// The size in bytes of the largest message that the client accepts.
    private let clientLimit: Int
    /// Nil for UDP.
    private let writer: Writer?
    private let finisher: Finisher
    /// Signs all further messages, including the SERVFAIL that follows an error.
    package var signer: (any MessageSigner)?
    /// The first message as it goes on the wire. Over UDP it is sent after the handler returns.
    package private(set) var first: [UInt8]?

    package init(maxMessageSize: Int, writer: Writer?, finisher: @escaping Finisher = { message, _ in message }) {
        clientLimit = maxMessageSize
        self.writer = writer
        self.finisher = finisher
    }

    /// The size in bytes of the largest message that `send` accepts. It leaves room for the signature, but a response
    /// without records is always accepted.
    package var maxMessageSize: Int {
        guard let signer else { return clientLimit }
        return max(clientLimit - signer.signatureSize, Self.maxEmptyResponseSize)
    }

    /// Whether more than one message can be sent, which is false over UDP and DNS over HTTPS.
    package var allowsMultipleMessages: Bool { writer != nil }

    /// Sends one message. Over TCP it suspends while the client is not reading, and throws if the connection closes.
    package mutating func send(_ message: [UInt8]) async throws {
        guard (WireFormat.headerSize...maxMessageSize).contains(message.count) else { throw SendError.invalidSize }
        guard writer != nil || first == nil else { throw SendError.tooManyMessages }
        let finished = finish(message)
        if first == nil { first = finished }
        try await writer?(finished)
    }

    /// Returns a message as it goes on the wire, or an empty array if a rate limit drops it.
    mutating func finish(_ message: [UInt8]) -> [UInt8] {
        let finished = finisher(message, signer?.signatureSize ?? 0)
        return finished.isEmpty ? finished : signer?.sign(finished) ?? finished
    }
}

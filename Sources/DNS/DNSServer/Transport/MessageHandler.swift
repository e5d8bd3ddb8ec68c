package import DNSWire

/// Serves messages that the engine would otherwise reject, such as zone transfers and dynamic updates.
///
/// Handlers are registered in `DNSServerConfiguration.handlers`. They are offered the messages that would get NOTIMP,
/// NOTAUTH or REFUSED because of their opcode, signature, type or class. A handler must authorize the client itself.
package protocol MessageHandler: Sendable {
    /// Returns whether this handler serves a message. It runs on a UDP thread or an event loop and must not block.
    func accepts(_ query: ParsedQuery) -> Bool

    /// Sends any number of responses over TCP, or at most one over UDP. If it throws, the client gets SERVFAIL.
    func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws
}

/// A message that a `MessageHandler` has accepted.
package struct HandlerRequest: Sendable {
    /// The message as it was received.
    package let bytes: [UInt8]
    package let parsed: ParsedQuery
    package let client: ClientAddress
    package let isTCP: Bool
}

/// Sends a handler's responses to the client, in order.
package struct ResponseStream: ~Copyable {
    package enum SendError: Error {
        /// The message is shorter than a header or longer than `maxMessageSize`.
        case invalidSize
        /// A UDP request can have only one response.
        case tooManyMessages
    }

    /// Writes one message to a TCP connection and returns when the kernel has accepted it.
    typealias Writer = @Sendable ([UInt8]) async throws -> Void

    /// The size in bytes of the largest message that the client accepts.
    package let maxMessageSize: Int
    /// Nil for UDP.
    private let writer: Writer?
    /// The first message. Over UDP it is sent after the handler returns.
    private(set) var first: [UInt8]?

    init(maxMessageSize: Int, writer: Writer?) {
        self.maxMessageSize = maxMessageSize
        self.writer = writer
    }

    /// Sends one message. Over TCP it suspends while the client is not reading, and throws if the connection closes.
    package mutating func send(_ message: [UInt8]) async throws {
        guard (WireFormat.headerSize...maxMessageSize).contains(message.count) else { throw SendError.invalidSize }
        guard writer != nil || first == nil else { throw SendError.tooManyMessages }
        if first == nil { first = message }
        try await writer?(message)
    }
}

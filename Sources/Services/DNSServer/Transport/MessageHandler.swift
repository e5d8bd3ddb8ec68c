package import DNSWire

/// Serves messages that the engine would otherwise reject, such as zone transfers and dynamic updates.
///
/// Handlers are registered with `DNSServerService.add`. They are offered the messages that would get NOTIMP, NOTAUTH or
/// REFUSED because of their opcode, signature, type or class, and SOA queries, whose serial a handler may maintain. A
/// handler must authorize the client itself.
package protocol MessageHandler: Sendable {
    /// Returns whether this handler serves a message. It runs on a UDP thread or an event loop and must not block.
    func accepts(_ query: ParsedQuery) -> Bool

    /// Sends any number of responses over TCP, or at most one over UDP. If it throws, the client gets SERVFAIL.
    func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws

    /// Called on all handlers before any of them uses `HandlerRequest.resolve`, to bring the view up to date.
    func prepare(toResolve request: HandlerRequest) async
}

extension MessageHandler {
    package func prepare(toResolve request: HandlerRequest) async {}
}

/// A message that a `MessageHandler` has accepted.
package struct HandlerRequest: Sendable {
    /// The message as it was received.
    package let bytes: [UInt8]
    package let parsed: ParsedQuery
    package let client: IPAddress
    package let isTCP: Bool
    /// Answers an unsigned query as if this client had sent it over the same transport. Returns an empty array if the
    /// query gets no response.
    package let resolve: @Sendable (_ query: [UInt8]) async -> [UInt8]

    package init(
        bytes: [UInt8], client: IPAddress, isTCP: Bool,
        resolve: @escaping @Sendable (_ query: [UInt8]) async -> [UInt8] = { _ in [] }
    ) {
        self.bytes = bytes
        parsed = QueryParser.parse(bytes.span.octets, length: bytes.count)
        self.client = client
        self.isTCP = isTCP
        self.resolve = resolve
    }

    /// Returns a response without records: the header, the question, and an OPT record if the request has one.
    package func emptyResponse(_ rcode: RCODE, extended: ExtendedErrorCode? = nil) -> [UInt8] {
        ErrorResponse.make(for: parsed, message: bytes, rcode: rcode, extended: extended, isRecursionAvailable: false)
    }

}

extension ErrorResponse {
    /// Returns the response to `message` that has no records.
    static func make(
        for parsed: ParsedQuery, message: [UInt8], rcode: RCODE, extended: ExtendedErrorCode?,
        isRecursionAvailable: Bool
    ) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: maxLength + 32)
        var span = buffer.mutableSpan
        var output = span.octets
        let length = write(
            parsed, message: message.span.octets, rcode: rcode, extendedError: extended,
            recursionAvailable: isRecursionAvailable, into: &output)
        return Array(buffer.prefix(length))
    }
}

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
    package let client: ClientAddress
    package let isTCP: Bool
    /// Answers an unsigned query as if this client had sent it over the same transport. Returns an empty array if the
    /// query gets no response.
    package let resolve: @Sendable (_ query: [UInt8]) async -> [UInt8]

    package init(
        bytes: [UInt8], client: ClientAddress, isTCP: Bool,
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
        var buffer = [UInt8](repeating: 0, count: ErrorResponse.maxLength)
        var span = buffer.mutableSpan
        var output = span.octets
        let length = ErrorResponse.write(
            parsed, message: bytes.span.octets, rcode: rcode, extendedError: extended, into: &output)
        return Array(buffer.prefix(length))
    }

    /// Like `emptyResponse(_:extended:)`, with `text` as the extended error's EXTRA-TEXT (RFC 8914 §2). The text is
    /// omitted if the response would exceed `maxSize` bytes.
    package func emptyResponse(_ rcode: RCODE, extended: ExtendedErrorCode?, text: String?, maxSize: Int) -> [UInt8] {
        var response = emptyResponse(rcode, extended: extended)
        // The additional section is empty unless the client uses EDNS.
        guard let text, extended != nil, response[11] == 1, response.count + text.utf8.count <= maxSize else {
            return response
        }
        // The response ends with RDLENGTH and the option's code, length and error code, of two bytes each.
        for (offset, length) in [(response.count - 8, 6 + text.utf8.count), (response.count - 4, 2 + text.utf8.count)] {
            response[offset] = UInt8(truncatingIfNeeded: length >> 8)
            response[offset + 1] = UInt8(truncatingIfNeeded: length)
        }
        return response + text.utf8
    }
}

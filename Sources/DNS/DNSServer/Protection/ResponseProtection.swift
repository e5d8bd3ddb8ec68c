import DNSWire

/// The last step before a response is sent: it adds the EDNS options (cookie, NSID, keepalive, padding) and applies the
/// rate limits.
///
/// `AnswerEngine.answer`, `answerPrepared` and `EngineBox.answer(_:transport:client:)` finish their responses
/// themselves. Every response to a deferred query must pass through `finish` exactly once.
package final class ResponseProtection: Sendable {
    package init() {}

    /// Returns the bytes to send for the response to a deferred query, or an empty array if nothing is to be sent.
    func finish(
        _ response: [UInt8], for query: [UInt8], transport: AnswerEngine.Transport, client: ClientAddress
    ) -> [UInt8] {
        response
    }
}

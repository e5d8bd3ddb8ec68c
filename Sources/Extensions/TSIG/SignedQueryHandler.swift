import DNSServer
import DNSWire

/// Gives ordinary queries with a TSIG record their usual response, signed. A key grants no additional access.
///
/// Other handlers need the keyring, so they are added later and take precedence. A signed AXFR or IXFR query therefore
/// arrives here only if transfers are off, and gets a signed REFUSED.
struct SignedQueryHandler: MessageHandler {
    let keyring: TSIGKeyring

    func accepts(_ query: ParsedQuery) -> Bool {
        query.disposition == .notAuth && keyring.keyCount > 0
    }

    func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws {
        guard case .signed(let session) = try await keyring.authenticate(request, on: &responses) else { return }
        let response = await request.resolve(session.unsignedRequest)
        guard !response.isEmpty else { return }
        let fits = response.count <= responses.maxMessageSize
        try await responses.send(fits ? response : try truncated(response, for: request))
    }

    /// Returns the response to send if the signature does not fit: no records, TC and NOERROR (RFC 8945 §5.3).
    private func truncated(_ response: [UInt8], for request: HandlerRequest) throws -> [UInt8] {
        let flags = try MessageReader(response).flags.union(.truncated).with(opcode: .query, rcode: .noError)
        var header = Array(response.prefix(2))
        header.append(bigEndian: Int64(flags.rawValue), size: 2)
        return header + request.emptyResponse(.noError).dropFirst(header.count)
    }
}

import DNSServer
import DNSWire

/// A query as it is sent upstream, and the validation of its response.
struct UpstreamQuery: Sendable {
    /// The classification of a packet from the server.
    enum Verdict {
        /// The packet does not match the query and is ignored (RFC 5452 §9.1).
        case mismatched
        /// The response is truncated and must be fetched over TCP.
        case truncated
        /// The server does not support EDNS (RFC 6891 §7).
        case withoutEDNS
        /// A complete, matching response.
        case answer(Message)
    }

    /// The message to send.
    let octets: [UInt8]
    private let id: UInt16
    private let question: Question
    private let name: OwnerName
    private let hasEDNS: Bool

    /// RD is always set, because responses are shared between clients and a non-recursive one would be useless to the
    /// others. Stub queries carry SkyDNS's loop detection option.
    init(_ request: ForwardRequest, id: UInt16, isStub: Bool, withEDNS: Bool) {
        self.id = id
        question = request.question
        name = question.name.folded
        hasEDNS = withEDNS
        var flags: MessageFlags = .recursionDesired
        if request.checkingDisabled { flags.insert(.checkingDisabled) }
        var edns: EDNS?
        if withEDNS {
            let loopOption = EDNS.Option(code: .stubLoop, data: [1])
            edns = EDNS(dnssecOK: request.dnssecOK, options: isStub ? [loopOption] : [])
        }
        octets = ResponseWriter(limit: 512, id: id, flags: flags, question: question, edns: edns).finish()
    }

    /// Validates a message from the server. Its ID, QR, opcode and question must match, and it must parse completely.
    func validate(_ octets: [UInt8]) -> Verdict {
        guard var reader = try? MessageReader(octets), reader.id == id, reader.flags.contains(.response),
            reader.flags.opcode == .query
        else { return .mismatched }
        let rejectsFormat = reader.flags.headerRCODE == .formErr || reader.flags.headerRCODE == .notImp
        if hasEDNS, rejectsFormat, reader.questionCount == 0 { return .withoutEDNS }
        guard reader.questionCount == 1, let echoed = try? reader.nextQuestion(), echoed.type == question.type,
            echoed.rrClass == question.rrClass, echoed.name.folded == name
        else { return .mismatched }
        // A server may truncate at any byte, so none of the response is used.
        if reader.flags.contains(.truncated) { return .truncated }
        guard let message = try? Message(reading: octets) else { return .mismatched }
        if hasEDNS, rejectsFormat || message.rcode == .badVers { return .withoutEDNS }
        return .answer(message)
    }
}

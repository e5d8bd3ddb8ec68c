package import DNSClient
package import DNSWire

/// A client's query to be forwarded, and the constraints on its response.
package struct ForwardRequest: Sendable {
    /// The client's message ID.
    package let id: UInt16
    /// The question in the client's letter case.
    package let question: Question
    package let recursionDesired: Bool
    package let checkingDisabled: Bool
    package let dnssecOK: Bool
    /// Whether the response may have the AD bit, because the query has DO or AD (RFC 6840 §5.8).
    package private(set) var acceptsAuthenticData = false
    /// Whether the response must include an OPT record.
    package let hasEDNS: Bool
    /// The client's transport. Upstream, UDP is tried first either way.
    package let transport: DNSTransport
    /// The maximum response size in bytes. Longer responses are truncated.
    package let limit: Int
    /// Whether addresses are rotated (round robin).
    package var rotatesAddresses = false
    /// The raw question section, which is echoed in the response.
    package let questionBytes: [UInt8]
    /// The key for caching and coalescing.
    package let key: QuestionKey
    /// Set if the name is a special-use name that restricts forwarding.
    package let specialName: SpecialName?
    /// False if the server needs the name itself, for example as an instance's host. `--ndots` does not limit those.
    package private(set) var isFromClient: Bool = true

    /// Creates a request from a query parsed from `message`. Returns nil if the query should not be answered.
    package init?(parsed: ParsedQuery, message: RawSpan, transport: DNSTransport, limit: Int) {
        guard parsed.disposition.isAnswered, parsed.hasQuestion, parsed.questionEnd <= message.byteCount else {
            return nil
        }
        let questionBytes = (QueryParser.nameOffset..<parsed.questionEnd).map { message.octet(at: $0) }
        guard let name = try? DomainName(wire: Array(questionBytes.dropLast(4))) else { return nil }
        self.init(
            id: parsed.id, question: Question(name: name, type: parsed.qtype, rrClass: parsed.qclass),
            questionBytes: questionBytes, recursionDesired: parsed.recursionDesired,
            checkingDisabled: parsed.checkingDisabled, dnssecOK: parsed.dnssecOK, hasEDNS: parsed.hasEDNS,
            transport: transport, limit: limit)
        acceptsAuthenticData = parsed.dnssecOK || parsed.flags.contains(.authenticData)
    }

    /// Parses a client's raw message. Returns nil if the query should not be answered.
    package init?(query: [UInt8], transport: DNSTransport, limit: Int) {
        // The parser may read a few bytes past the end.
        let padded = query + [UInt8](repeating: 0, count: 16)
        let bytes = padded.span.octets
        self.init(
            parsed: QueryParser.parse(bytes, length: query.count), message: bytes, transport: transport, limit: limit)
    }

    /// Creates an internal request for resolving an alias or a target, with the DO and CD bits of the client's query.
    package init(lookup name: DomainName, type: RRType, dnssecOK: Bool = false, checkingDisabled: Bool = false) {
        let question = Question(name: name, type: type)
        let number = type.rawValue
        self.init(
            id: 0, question: question,
            questionBytes: name.wire + [UInt8(number >> 8), UInt8(number & 0xff), 0, 1], recursionDesired: true,
            checkingDisabled: checkingDisabled, dnssecOK: dnssecOK, hasEDNS: false, transport: .udp, limit: 0xffff)
        isFromClient = false
    }

    private init(
        id: UInt16, question: Question, questionBytes: [UInt8], recursionDesired: Bool, checkingDisabled: Bool,
        dnssecOK: Bool, hasEDNS: Bool, transport: DNSTransport, limit: Int
    ) {
        self.id = id
        self.question = question
        self.questionBytes = questionBytes
        self.recursionDesired = recursionDesired
        self.checkingDisabled = checkingDisabled
        self.dnssecOK = dnssecOK
        self.hasEDNS = hasEDNS
        self.transport = transport
        self.limit = limit
        self.key = QuestionKey(
            question: questionBytes, dnssecOK: dnssecOK, checkingDisabled: checkingDisabled)
        specialName = SpecialName(key)
    }
}

/// The result of a forwarded query.
package enum ForwardOutcome: Hashable, Sendable {
    /// The complete response, with the client's ID, question and size limit, and an OPT record if the query had one.
    case message([UInt8])
    /// There is no usable response. Reply with this RCODE, RA set, and the extended error for EDNS clients.
    case failure(RCODE, ExtendedErrorCode?)
}

/// The origin of a response for an external name that needs no upstream query.
package enum ForwardOrigin: Sendable {
    /// The name is never forwarded. `isShort` is true if that is because it has too few labels.
    case name(isShort: Bool)
    /// The response has been in the cache for `seconds`.
    case cached(server: UpstreamAddress?, seconds: Int64, isExpired: Bool)
}

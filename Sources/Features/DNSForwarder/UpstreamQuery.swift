import DNSServer
import DNSWire

/// A query as it is sent upstream, and the validation of its response.
struct UpstreamQuery: Sendable {
    /// The EDNS content of a query.
    enum EDNSContent {
        /// No OPT record.
        case none
        /// An OPT record without options.
        case plain
        /// Padding, which hides the length of the name on an encrypted connection (RFC 7830).
        case padded
        /// SkyDNS's loop detection option, for stub zones.
        case stubLoop
    }

    /// Padded queries are a multiple of this many bytes long (RFC 8467 §4.1).
    static let paddingBlock = 128
    private static let headerLength = QueryParser.nameOffset
    /// The length of an option's code and length fields.
    private static let optionHeaderLength = 4

    /// The message to send.
    let bytes: [UInt8]
    private let hasEDNS: Bool

    /// RD is always set, because responses are shared between clients and a non-recursive one would be useless to the
    /// others. For the same reason AD, which requests the validation result (RFC 6840 §5.7), is set for every server
    /// that supports EDNS.
    init(_ request: ForwardRequest, id: UInt16, edns: EDNSContent) {
        hasEDNS = edns != .none
        let lengthWithOPT = Self.headerLength + request.questionBytes.count + OPTRecord.fixedLength
        var flags: MessageFlags = hasEDNS ? [.recursionDesired, .authenticData] : .recursionDesired
        if request.checkingDisabled { flags.insert(.checkingDisabled) }
        var bytes = [UInt8](repeating: 0, count: Self.headerLength)
        bytes.reserveCapacity(lengthWithOPT)
        // The header: ID, flags, QDCOUNT and ARCOUNT.
        bytes.put(id, at: 0)
        bytes.put(flags.rawValue, at: 2)
        bytes.put(1, at: 4)
        bytes.put(hasEDNS ? 1 : 0, at: 10)
        bytes.append(contentsOf: request.questionBytes)
        switch edns {
        case .none: break
        case .plain: bytes.appendOPT(dnssecOK: request.dnssecOK, option: nil)
        case .stubLoop: bytes.appendOPT(dnssecOK: request.dnssecOK, option: EDNS.Option(code: .stubLoop, data: [1]))
        case .padded:
            let excess = (lengthWithOPT + Self.optionHeaderLength) % Self.paddingBlock
            let padding = [UInt8](repeating: 0, count: (Self.paddingBlock - excess) % Self.paddingBlock)
            bytes.appendOPT(dnssecOK: request.dnssecOK, option: EDNS.Option(code: .padding, data: padding))
        }
        self.bytes = bytes
    }

    /// Classifies a message from the server. Returns nil if it must be ignored, because it is malformed or its ID, QR,
    /// opcode or question do not match (RFC 5452 §9.1).
    ///
    /// - Parameter preservesAA: Whether the server's AA flag is passed on to clients.
    func validate(
        _ packet: [UInt8], for request: ForwardRequest, ttlLimits: ForwardedAnswer.TTLLimits, preservesAA: Bool
    ) -> UpstreamReply? {
        guard packet.count >= Self.headerLength, packet[0] == bytes[0], packet[1] == bytes[1] else { return nil }
        let flags = MessageFlags(rawValue: packet.uint16(at: 2))
        guard flags.contains(.response), flags.opcode == .query else { return nil }
        let questionCount = packet.uint16(at: 4)
        if questionCount == 0 || packet.count == Self.headerLength {
            // Servers that reject a query often omit the question. Such a response has nothing that could be cached.
            return flags.contains(.truncated) ? .truncated : error(flags.headerRCODE, reason: nil)
        }
        guard questionCount == 1, request.key.matchesQuestion(of: packet) else { return nil }
        // A server may truncate at any byte, so none of the response is used.
        if flags.contains(.truncated) { return .truncated }
        if let response = SimpleResponse(packet, for: request) {
            return .answer(ForwardedAnswer(response, ttlLimits: ttlLimits, preservesAA: preservesAA))
        }
        guard let message = Self.parse(packet) else { return error(flags.headerRCODE, reason: nil) }
        let reason = message.edns?.options.first { $0.code == .extendedError && $0.data.count >= 2 }
            .map { ExtendedErrorCode(rawValue: $0.data.uint16(at: 0)) }
        if let error = error(message.rcode, reason: reason) { return error }
        let question = request.question
        let relevant = RelevantRecords(message, question: question, dnssecOK: request.dnssecOK)
        guard relevant.kind != .lame else { return .rejected(.servFail, .noReachableAuthority) }
        let answer = ForwardedAnswer(
            message, relevant: relevant, question: question, ttlLimits: ttlLimits, preservesAA: preservesAA)
        return answer.map { .answer($0) } ?? .rejected(.servFail, .other)
    }

    /// Parses a message, and tolerates two defects of routers and proxies, as Unbound does: bytes after the last
    /// record, and a header that announces an OPT record that is missing.
    private static func parse(_ packet: [UInt8]) -> Message? {
        do {
            return try Message(reading: packet)
        } catch {
            if case .trailingOctets(let end) = error { return try? Message(reading: Array(packet.prefix(end))) }
            // ARCOUNT is at offset 10.
            guard packet.uint16(at: 10) == 1 else { return nil }
            var corrected = packet
            corrected.put(0, at: 10)
            return try? Message(reading: corrected)
        }
    }

    /// Returns the reply for an error RCODE, or nil if the RCODE is that of an answer.
    private func error(_ rcode: RCODE, reason: ExtendedErrorCode?) -> UpstreamReply? {
        switch rcode {
        case .noError, .nxDomain, .yxDomain: nil
        case .formErr where hasEDNS, .notImp where hasEDNS, .badVers where hasEDNS: .withoutEDNS
        case .servFail: .serverFailure(reason)
        // An extended RCODE does not fit in the header's four bits.
        default: .rejected(rcode.rawValue > 15 ? .servFail : rcode, reason)
        }
    }
}

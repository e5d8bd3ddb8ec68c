/// How the server should handle a query, based only on parsing it.
@frozen
public enum QueryDisposition: UInt8, Sendable, BitwiseCopyable {
    /// Well formed: look the name up.
    case answer
    /// A well-formed ANY query, which gets a minimal answer (RFC 8482).
    case answerSome
    /// Do not respond: the message has no complete header or is itself a response.
    case drop
    case formErr
    /// The opcode is not supported.
    case notImp
    /// An EDNS version above 0 (RFC 6891 §6.1.3).
    case badVers
    /// The query has a TSIG signature, and is rejected unless the server can verify it (RFC 8945 §5.2).
    case notAuth
    /// The class or query type is never served.
    case refused

    /// Whether the query should be looked up, rather than rejected or dropped.
    public var isAnswered: Bool { self == .answer || self == .answerSome }

    /// The response code for a rejected query. NOERROR if the query is answered or dropped.
    public var rcode: RCODE {
        switch self {
        case .answer, .answerSome, .drop: .noError
        case .formErr: .formErr
        case .notImp: .notImp
        case .badVers: .badVers
        case .notAuth: .notAuth
        case .refused: .refused
        }
    }
}

/// The fields of a parsed query. Offsets and lengths refer to the original message.
///
/// The fields are packed into 24 octets with no references, so that the value is passed in a few registers instead of
/// twenty.
@frozen
public struct ParsedQuery: Sendable, BitwiseCopyable {
    /// The ID, flags, QTYPE and QCLASS, 16 bits each, starting at the most significant bits.
    @usableFromInline var packedFields: UInt64 = 0
    /// From the most significant bits: UDP payload size, cookie offset and question end (16 bits each), then QNAME
    /// length and label count (8 bits each).
    @usableFromInline var packedOffsets: UInt64 = 12 << 16
    /// From the least significant bits: the `Extra` flags (16 bits), EDNS version and cookie length (8 bits each).
    @usableFromInline var extras: UInt32 = 0
    /// How the server should handle the query.
    public internal(set) var disposition: QueryDisposition = .drop

    /// The flag bits of `extras`.
    @usableFromInline enum Extra {
        @inlinable static var edns: UInt32 { 1 }
        @inlinable static var dnssecOK: UInt32 { 2 }
        @inlinable static var nsid: UInt32 { 4 }
        @inlinable static var keepalive: UInt32 { 8 }
        @inlinable static var stubLoop: UInt32 { 16 }
        @inlinable static var padding: UInt32 { 32 }
        @inlinable static var cookieOnly: UInt32 { 64 }
        /// The bits that hold the distance from the end of the question to the data of a client subnet option.
        @inlinable static var subnetDistance: UInt32 { 0xff80 }
        /// The bits that hold the cookie length.
        @inlinable static var cookieLength: UInt32 { 0xff00_0000 }
    }

    init() {}
}

extension ParsedQuery {
    /// The message's id, to be echoed.
    @inlinable public var id: UInt16 { UInt16(truncatingIfNeeded: packedFields >> 48) }
    /// The header's flags as sent.
    @inlinable public var flags: MessageFlags { MessageFlags(rawValue: UInt16(truncatingIfNeeded: packedFields >> 32)) }
    /// The first question's type; 0 when there is no usable question.
    @inlinable public var qtype: RRType { RRType(rawValue: UInt16(truncatingIfNeeded: packedFields >> 16)) }
    /// The first question's class; 0 when there is no usable question.
    @inlinable public var qclass: RRClass { RRClass(rawValue: UInt16(truncatingIfNeeded: packedFields)) }
    /// The opcode, which the response must echo.
    @inlinable public var opcode: Opcode { flags.opcode }
    /// The RD flag, which the response must echo.
    @inlinable public var recursionDesired: Bool { packedFields & 0x0100 << 32 != 0 }
    /// CD (RFC 4035 §3.2.2).
    @inlinable public var checkingDisabled: Bool { packedFields & 0x0010 << 32 != 0 }

    /// The length of the QNAME in octets, including the root label, or 0 if there is no valid question. The name starts
    /// at `QueryParser.nameOffset` and is never compressed.
    @inlinable public var nameLength: Int { Int(truncatingIfNeeded: packedOffsets >> 8 & 0xff) }
    /// The number of labels in the QNAME, excluding the root.
    @inlinable public var labelCount: Int { Int(truncatingIfNeeded: packedOffsets & 0xff) }
    /// The offset after the first question; 12 when there is none usable.
    @inlinable public var questionEnd: Int { Int(truncatingIfNeeded: packedOffsets >> 16 & 0xffff) }
    /// Whether `questionEnd`, `qtype` and `qclass` describe a question.
    @inlinable public var hasQuestion: Bool { questionEnd > 12 }
    /// UDP payload size of the OPT record as sent, unclamped; 0 without OPT.
    @inlinable public var udpPayloadSize: Int { Int(truncatingIfNeeded: packedOffsets >> 48) }
    /// Where the cookie option's data begins (client cookie first, RFC 7873 §4); 0 when there is none.
    @inlinable public var cookieOffset: Int { Int(truncatingIfNeeded: packedOffsets >> 32 & 0xffff) }
    /// The length of the cookie in octets: 8, 16 to 40 with a server cookie, or 0 if there is none.
    @inlinable public var cookieLength: Int { Int(extras >> 24) }

    /// EDNS version as sent; 0 without OPT.
    @inlinable public var ednsVersion: UInt8 { UInt8(truncatingIfNeeded: extras >> 16) }
    /// Whether the query carries an OPT record, so that the answer must carry one.
    @inlinable public var hasEDNS: Bool { extras & Extra.edns != 0 }
    /// The DO flag (RFC 3225).
    @inlinable public var dnssecOK: Bool { extras & Extra.dnssecOK != 0 }
    /// Whether the client requests the name server identifier (RFC 5001).
    @inlinable public var wantsNSID: Bool { extras & Extra.nsid != 0 }
    /// Whether the client requests the idle timeout (RFC 7828). The option is only honoured over TCP.
    @inlinable public var wantsKeepalive: Bool { extras & Extra.keepalive != 0 }
    /// Whether the query has a Padding option (RFC 7830).
    @inlinable public var isPadded: Bool { extras & Extra.padding != 0 }
    /// Whether the query has a cookie, NSID, keepalive or padding option, each of which asks for one in the response.
    @inlinable public var wantsResponseOptions: Bool {
        extras & (Extra.cookieLength | Extra.nsid | Extra.keepalive | Extra.padding) != 0
    }
    /// Where the data of the client subnet option begins (RFC 7871), or nil if there is none.
    @inlinable package var clientSubnetOffset: Int? {
        let distance: UInt32 = (extras & Extra.subnetDistance) >> Extra.subnetDistance.trailingZeroBitCount
        return distance == 0 ? nil : questionEnd &+ Int(distance)
    }
    /// Whether the query `wantsResponseOptions` or has a client subnet, which a server may ignore.
    @inlinable package var mayGetResponseOptions: Bool {
        extras & (Extra.cookieLength | Extra.nsid | Extra.keepalive | Extra.padding | Extra.subnetDistance) != 0
    }
    /// Whether the query has no question and only requests a server cookie (RFC 7873 §5.4). Its disposition is
    /// `formErr`, which is the response of a server without cookies.
    @inlinable public var isCookieOnly: Bool { extras & Extra.cookieOnly != 0 }
    /// Whether the query was already forwarded to a stub zone, and so must not be forwarded to one again.
    @inlinable public var stubLoop: Bool { extras & Extra.stubLoop != 0 }
}

/// The bits of the header's second 16-bit word (RFC 1035 §4.1.1, RFC 4035 §3).
@frozen
public struct MessageFlags: OptionSet, Hashable, Sendable, BitwiseCopyable {
    /// The number on the wire.
    public let rawValue: UInt16

    /// Creates flags from the header word, preserving all bits.
    @inlinable
    public init(rawValue: UInt16) { self.rawValue = rawValue }

    /// QR: this is a response.
    public static let response = MessageFlags(rawValue: 0x8000)
    /// AA: the answer is authoritative.
    public static let authoritative = MessageFlags(rawValue: 0x0400)
    /// TC: the message was truncated, and the client should retry over TCP.
    public static let truncated = MessageFlags(rawValue: 0x0200)
    /// RD: the client asks for recursion.
    public static let recursionDesired = MessageFlags(rawValue: 0x0100)
    /// RA: the server offers recursion.
    public static let recursionAvailable = MessageFlags(rawValue: 0x0080)
    /// AD: the data was validated with DNSSEC.
    public static let authenticData = MessageFlags(rawValue: 0x0020)
    /// CD: the client disables DNSSEC validation.
    public static let checkingDisabled = MessageFlags(rawValue: 0x0010)
    /// A mask of QR and the opcode, which are all zero in a standard query.
    public static let responseAndOpcode = MessageFlags(rawValue: 0xf800)

    /// The four bits of the opcode.
    @inlinable
    public var opcode: Opcode { Opcode(rawValue: UInt8(truncatingIfNeeded: rawValue >> 11) & 0x0f) }

    /// The four bits of the response code.
    @inlinable
    public var headerRCODE: RCODE { RCODE(rawValue: rawValue & 0x0f) }

    /// Returns the flags with the opcode and response code replaced.
    @inlinable
    public func with(opcode: Opcode, rcode: RCODE) -> MessageFlags {
        // 0x87f0 selects all bits except the opcode and the response code.
        MessageFlags(rawValue: rawValue & 0x87f0 | UInt16(opcode.rawValue & 0x0f) << 11 | rcode.headerBits)
    }
}

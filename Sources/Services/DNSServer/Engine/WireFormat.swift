/// Sizes, offsets and bit patterns of the DNS wire format (RFC 1035 §4.1), for the response writers.
///
/// They repeat some of DNSWire's values as literals, because reading another module's constant can cost a call.
package enum WireFormat {
    package static var headerSize: Int { 12 }
    /// The size of QTYPE and QCLASS, which follow the name in the question section.
    package static var questionFieldsSize: Int { 4 }
    /// The size of an OPT record without options.
    package static var optSize: Int { 11 }
    /// The size of the code and the length that start an EDNS option.
    static var optionHeaderSize: Int { 4 }
    /// The size of an Extended DNS Error option without text (RFC 8914 §2).
    static var extendedErrorSize: Int { 6 }
    /// The size limit for UDP responses to clients without EDNS.
    static var maxClassicUDPSize: Int { 512 }
    package static var maxTCPSize: Int { 65_535 }

    /// The two bits that mark a compression pointer. `pointerOffsetMask` selects the offset that it points to.
    static var pointerTag: UInt16 { 0xC000 }
    static var pointerOffsetMask: UInt16 { 0x3FFF }
    /// A compression pointer to the query name.
    static var queryNamePointer: UInt16 { 0xC00C }

    static var classIN: UInt16 { 1 }
    static var optType: UInt64 { 41 }
    /// The TYPE and CLASS fields of an A record and of an SRV record.
    static var addressTypeAndClass: UInt64 { 0x0001_0001 }
    static var serviceTypeAndClass: UInt64 { 0x0021_0001 }
    /// The RDLENGTH of an A record.
    static var addressDataSize: UInt64 { 4 }
    /// The DO bit in the TTL field of an OPT record (RFC 3225 §3).
    static var dnssecOK: UInt64 { 0x8000 }

    /// The header's second 16-bit word, which holds the flags and the response code.
    enum Header {
        static var flagsOffset: Int { 2 }
        static var response: UInt16 { 0x8000 }
        static var authoritative: UInt16 { 0x0400 }
        static var truncated: UInt16 { 0x0200 }
        static var recursionDesired: UInt16 { 0x0100 }
        static var recursionAvailable: UInt16 { 0x0080 }
        static var authenticData: UInt16 { 0x0020 }
        /// The bits of the header's first four bytes that a response copies from the query: ID, opcode, RD and CD.
        static var echoed: UInt32 { 0xFFFF_7910 }
        static var noError: UInt8 { 0 }
        static var nxDomain: UInt8 { 3 }
    }
}

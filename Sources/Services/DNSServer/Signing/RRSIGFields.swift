package import DNSWire

/// The fixed fields of an RRSIG record's RDATA (RFC 4034 §3.1).
package struct RRSIGFields {
    package let coveredType: RRType
    /// The validity period in seconds since 1970.
    package let inception: Int64
    package let expiration: Int64

    /// The length of the fields before the signer's name.
    private static let length = 18

    /// Returns nil if the RDATA is too short.
    package init?(_ rdata: [UInt8]) {
        guard rdata.count > Self.length else { return nil }
        let bytes = rdata.span.octets
        coveredType = RRType(rawValue: bytes.uint16(at: 0))
        expiration = Int64(bytes.uint32(at: 8))
        inception = Int64(bytes.uint32(at: 12))
    }

    /// Returns the type that an RRSIG record covers, or `type` for any other record.
    package static func coveredType(_ type: RRType, _ rdata: [UInt8]) -> RRType {
        type == .rrsig ? RRSIGFields(rdata)?.coveredType ?? type : type
    }
}

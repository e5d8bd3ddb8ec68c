import NIOCore
import NIOHPACK

/// A decoded header block, reused when a client sends identical headers in consecutive requests.
final class ReceivedHeaders {
    let fields: HPACKHeaders
    /// The block parsed as request headers, or nil if it is malformed.
    lazy var request = RequestHeaders(fields)
    /// The encoded block, or nil if it modifies the dynamic table and therefore cannot be reused.
    private let octets: ByteBuffer?

    /// - Parameter octets: The encoded block that `fields` was decoded from.
    init(_ fields: HPACKHeaders, from octets: ByteBuffer) {
        self.fields = fields
        self.octets = Self.changesTable(octets.readableBytesView) ? nil : ByteBuffer(bytes: octets.readableBytesView)
    }

    /// Whether `block`, received directly after this one, decodes to the same headers.
    func isSame(as block: ByteBuffer) -> Bool { octets == block }

    /// Whether decoding the block modifies the HPACK dynamic table (RFC 7541 §6).
    private static func changesTable(_ octets: ByteBufferView) -> Bool {
        var place = octets.startIndex
        while place < octets.endIndex {
            switch octets[place] {
            case 0x80...: _ = number(octets, &place, bits: 7)
            case 0x20...: return true
            default:
                let isNamed = number(octets, &place, bits: 4) == 0
                if isNamed { place += number(octets, &place, bits: 7) }
                place += number(octets, &place, bits: 7)
            }
        }
        return false
    }

    /// Decodes an HPACK integer with a prefix of `bits` bits (§5.1).
    private static func number(_ octets: ByteBufferView, _ place: inout Int, bits: Int) -> Int {
        guard place < octets.endIndex else { return 0 }
        let most = 1 << bits - 1
        var value = Int(octets[place]) & most
        place += 1
        guard value == most else { return value }
        for shift in stride(from: 0, through: 28, by: 7) where place < octets.endIndex {
            let octet = Int(octets[place])
            place += 1
            value += (octet & 127) << shift
            if octet < 128 { break }
        }
        return value
    }
}

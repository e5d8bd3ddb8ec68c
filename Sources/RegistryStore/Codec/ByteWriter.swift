/// Encodes values in the binary format used for persisted rows and replication frames.
///
/// Numbers are either minimal varints (seven bits per byte, least significant first) or eight little-endian bytes.
/// Strings and byte arrays are length-prefixed.
package struct ByteWriter: Sendable {
    package private(set) var bytes: [UInt8] = []

    package init() {}

    package mutating func byte(_ value: UInt8) { bytes.append(value) }

    package mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(rest & 0x7f) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    /// Writes a varint. Negative values are written as zero.
    package mutating func varint(_ value: Int) { varint(UInt64(max(value, 0))) }

    /// Writes a ZigZag varint, which keeps small values of either sign short: 0, -1, 1, -2, …
    package mutating func signed(_ value: Int) {
        let extended = Int64(value)
        varint(UInt64(bitPattern: extended << 1 ^ extended >> 63))
    }

    package mutating func fixed64(_ value: UInt64) {
        for shift in stride(from: UInt64(0), to: 64, by: 8) { bytes.append(UInt8(value >> shift & 0xff)) }
    }

    /// Writes the length of what `body` writes before it, as four little-endian bytes.
    package mutating func withLength(_ body: (inout ByteWriter) -> Void) {
        let start: Int = bytes.count
        bytes.append(contentsOf: repeatElement(0, count: 4))
        body(&self)
        let length: Int = bytes.count - start - 4
        for index in 0..<4 { bytes[start + index] = UInt8(truncatingIfNeeded: length >> (8 * index)) }
    }

    package mutating func raw(_ value: [UInt8]) { bytes.append(contentsOf: value) }

    package mutating func string(_ value: [UInt8]) {
        varint(value.count)
        bytes.append(contentsOf: value)
    }

    package mutating func text(_ value: String) {
        varint(value.utf8.count)
        bytes.append(contentsOf: value.utf8)
    }
}

/// An incremental 32-bit cyclic redundancy check.
package struct CRC32 {
    /// The polynomial of a checksum, as a lookup table.
    package struct Polynomial: Sendable {
        /// CRC-32 of IEEE 802.3, which gzip and memberlist use.
        package static let ieee = Polynomial(reflected: 0xedb8_8320)
        /// CRC-32C (RFC 3720 §12.1).
        package static let castagnoli = Polynomial(reflected: 0x82f6_3b78)

        fileprivate let table: [UInt32]

        private init(reflected polynomial: UInt32) {
            table = (0..<256).map { (index: UInt32) in
                var value = index
                for _ in 0..<8 { value = value & 1 == 0 ? value >> 1 : value >> 1 ^ polynomial }
                return value
            }
        }
    }

    private let table: [UInt32]
    private var state = UInt32.max

    package init(_ polynomial: Polynomial) { table = polynomial.table }

    /// Returns the IEEE checksum of `bytes`.
    package static func of(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        var checksum = CRC32(.ieee)
        checksum.append(bytes)
        return checksum.value
    }

    package mutating func append(_ bytes: ArraySlice<UInt8>) {
        var state = state
        for byte in bytes { state = state >> 8 ^ table[Int(UInt8(truncatingIfNeeded: state) ^ byte)] }
        self.state = state
    }

    /// The checksum of the bytes appended so far.
    package var value: UInt32 { ~state }
}

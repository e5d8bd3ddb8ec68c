/// A mnemonic of up to 15 octets, such as a type or class name, uppercased and packed into an integer so that lookups
/// need no `String`.
struct Mnemonic: Hashable {
    private let packed: UInt128

    /// Returns nil if there are more than 15 octets.
    init?(octets: ArraySlice<UInt8>) {
        guard octets.count <= 15 else { return nil }
        packed = Self.pack(octets)
    }

    /// Creates a mnemonic for one of this module's tables. The length is not checked.
    init(_ name: String) { packed = Self.pack(name.utf8) }

    /// Packs the octets after a leading 1, so that leading zero octets are significant.
    private static func pack(_ octets: some Collection<UInt8>) -> UInt128 {
        // Masking with 0xdf uppercases the letters a to z.
        octets.reduce(1) { $0 << 8 | UInt128($1 &- 0x61 < 26 ? $1 & 0xdf : $1) }
    }

    /// Parses the `TYPE123` and `CLASS123` notation (RFC 3597 §5), ignoring the case of `prefix`. Returns nil unless
    /// the prefix is followed by a decimal number up to 65,535.
    static func number(_ octets: ArraySlice<UInt8>, prefix: String) -> UInt16? {
        let digits = octets.dropFirst(prefix.utf8.count)
        guard octets.count > digits.count, pack(octets.prefix(prefix.utf8.count)) == pack(prefix.utf8) else {
            return nil
        }
        return NumberText.decimal(digits, limit: 0xffff).map { UInt16($0) }
    }
}

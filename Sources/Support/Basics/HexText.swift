/// Hexadecimal encoding and decoding (RFC 4648 §8).
@usableFromInline
package enum HexText {
    /// Returns the value of a hex digit in either case, or nil if the byte is not a hex digit.
    @inlinable
    package static func value(_ digit: UInt8) -> UInt8? {
        switch digit {
        case 0x30...0x39: digit &- 0x30
        case 0x41...0x46: digit &- 0x41 &+ 10
        case 0x61...0x66: digit &- 0x61 &+ 10
        default: nil
        }
    }

    /// Returns the lowercase hex digit for a value below 16.
    @inlinable
    package static func lowerDigit(_ value: UInt8) -> UInt8 { value < 10 ? 0x30 &+ value : 0x61 &- 10 &+ value }

    @inlinable
    package static func upperDigit(_ value: UInt8) -> UInt8 { value < 10 ? 0x30 &+ value : 0x41 &- 10 &+ value }

    /// Decodes hex digits. Returns nil if a character is not a hex digit or the length is odd.
    package static func decode(_ text: [UInt8]) -> [UInt8]? {
        guard text.count % 2 == 0 else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count / 2)
        for index in stride(from: 0, to: text.count, by: 2) {
            guard let high = value(text[index]), let low = value(text[index + 1]) else { return nil }
            bytes.append(high << 4 | low)
        }
        return bytes
    }

    @inlinable
    package static func lower(_ bytes: some Sequence<UInt8>) -> String { text(bytes, lowerDigit) }

    @inlinable
    package static func upper(_ bytes: some Sequence<UInt8>) -> String { text(bytes, upperDigit) }

    @inlinable
    static func text(_ bytes: some Sequence<UInt8>, _ digit: (UInt8) -> UInt8) -> String {
        var digits: [UInt8] = []
        digits.reserveCapacity(2 * bytes.underestimatedCount)
        for byte in bytes {
            digits.append(digit(byte >> 4))
            digits.append(digit(byte & 15))
        }
        return String(decoding: digits, as: UTF8.self)
    }
}

/// Percent-encoding and decoding (RFC 3986 §2.1).
@usableFromInline
package enum PercentText {
    /// - Parameter isPlain: Returns true for bytes that are left unescaped.
    @inlinable
    package static func encode(_ bytes: some Sequence<UInt8>, where isPlain: (UInt8) -> Bool) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(bytes.underestimatedCount)
        for byte in bytes {
            if isPlain(byte) {
                text.append(byte)
            } else {
                text.append(0x25)
                text.append(HexText.upperDigit(byte >> 4))
                text.append(HexText.upperDigit(byte & 15))
            }
        }
        return text
    }

    /// Returns whether the byte is a letter, a digit or one of `-._~` (RFC 3986 §2.3). These never need escaping.
    @inlinable
    package static func isUnreserved(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5a, 0x61...0x7a, 0x2d, 0x2e, 0x5f, 0x7e: true
        default: false
        }
    }

    /// Returns the byte encoded by the escape sequence at `index`, or nil if no valid one starts there.
    @inlinable
    package static func escaped(in text: ArraySlice<UInt8>, at index: Int) -> UInt8? {
        guard text.endIndex - index > 2, text[index] == 0x25, let high = HexText.value(text[index + 1]),
            let low = HexText.value(text[index + 2])
        else { return nil }
        return high << 4 | low
    }

    /// Decodes percent-encoded text.
    ///
    /// - Parameters:
    ///   - plusIsSpace: Whether `+` decodes to a space, as in HTML forms.
    ///   - malformed: Called with the index of each `%` that does not start a valid escape. If it does not throw, the
    ///     `%` is copied literally.
    @inlinable
    package static func decode<Failure: Error>(
        _ text: ArraySlice<UInt8>, plusIsSpace: Bool = false, malformed: (Int) throws(Failure) -> Void
    ) throws(Failure) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count)
        var index = text.startIndex
        while index < text.endIndex {
            let byte = text[index]
            if byte == 0x25, let escaped = escaped(in: text, at: index) {
                bytes.append(escaped)
                index += 3
                continue
            }
            if byte == 0x25 { try malformed(index) }
            bytes.append(plusIsSpace && byte == 0x2b ? 0x20 : byte)
            index += 1
        }
        return bytes
    }
}

/// Base64 encoding and decoding (RFC 4648).
package enum Base64Text {
    package enum Form: Sendable {
        /// With `+` and `/`, and padded (section 4).
        case padded
        /// With `-` and `_`, which need no escape in a URL or a header, and without padding (section 5).
        case url

        /// The digits for 62 and 63, in which the two alphabets differ.
        fileprivate var lastDigits: [UInt8] { Array(self == .padded ? "+/".utf8 : "-_".utf8) }
    }

    private static let commonDigits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789".utf8)
    private static let pad = UInt8(ascii: "=")

    package static func encode(_ bytes: some Sequence<UInt8>, _ form: Form = .padded) -> String {
        let alphabet = commonDigits + form.lastDigits
        var text: [UInt8] = []
        var bits: UInt32 = 0
        var bitCount = 0
        for byte in Array(bytes) {
            bits = bits << 8 | UInt32(byte)
            bitCount += 8
            while bitCount >= 6 {
                bitCount -= 6
                text.append(alphabet[Int(bits >> UInt32(bitCount) & 63)])
            }
        }
        if bitCount > 0 { text.append(alphabet[Int(bits << UInt32(6 - bitCount) & 63)]) }
        while form == .padded, text.count % 4 != 0 { text.append(pad) }
        return String(decoding: text, as: UTF8.self)
    }

    /// Decodes `text`. Returns nil if it has an invalid character, or if padding is missing, misplaced or not allowed
    /// by `form`.
    ///
    /// - Parameter requiresCanonical: Whether to accept only the canonical encoding, by rejecting nonzero trailing
    ///   bits.
    package static func decode(
        _ text: some Collection<UInt8>, _ form: Form = .padded, requiresCanonical: Bool = false
    ) -> [UInt8]? {
        var text = Array(text)
        if form == .padded {
            guard text.count % 4 == 0 else { return nil }
            text.removeLast(text.suffix(2).count { $0 == pad })
        }
        // A single trailing character holds only six bits, which is not a whole byte.
        guard text.count % 4 != 1 else { return nil }
        let lastDigits = form.lastDigits
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count / 4 * 3 + 2)
        var bits: UInt32 = 0
        var bitCount = 0
        for letter in text {
            guard let value = value(letter, lastDigits) else { return nil }
            bits = bits << 6 | value
            bitCount += 6
            if bitCount >= 8 {
                bitCount -= 8
                bytes.append(UInt8(truncatingIfNeeded: bits >> UInt32(bitCount)))
            }
        }
        return requiresCanonical && bits & (1 << UInt32(bitCount) - 1) != 0 ? nil : bytes
    }

    /// Returns the six bits of a digit: A-Z, a-z, 0-9, then the two in `lastDigits`.
    private static func value(_ letter: UInt8, _ lastDigits: [UInt8]) -> UInt32? {
        switch letter {
        case 0x41...0x5a: UInt32(letter - 0x41)
        case 0x61...0x7a: UInt32(letter - 0x61) + 26
        case 0x30...0x39: UInt32(letter - 0x30) + 52
        case lastDigits[0]: 62
        case lastDigits[1]: 63
        default: nil
        }
    }
}

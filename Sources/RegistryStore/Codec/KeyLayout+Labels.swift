// Needed for `_nfc`: the standard library implements NFC normalization but has no public API for it.
@_spi(_Unicode) import Swift

/// Conversion of service names, IDs and tags to DNS labels.
extension KeyLayout {
    /// The maximum length of a label in bytes (RFC 1035 section 2.3.4).
    private static let maxLabelBytes = 63
    private static let hyphen = UInt8(ascii: "-")

    /// Converts an arbitrary name to a DNS label.
    ///
    /// The name is lowercased and used as is if it contains only `a-z 0-9 - _`. A name with non-ASCII letters or digits
    /// becomes an A-label (`xn--…`, RFC 5890). Otherwise each invalid byte becomes `-`, and runs of `-` are collapsed.
    /// The result is truncated to 63 bytes, and is empty only if the name is empty.
    package static func dnsLabel(_ original: String) -> [UInt8] { dnsLabel(utf8: Array(original.utf8)) }

    package static func dnsLabel(utf8 original: [UInt8]) -> [UInt8] {
        let lower: [UInt8] = original.map { (0x41...0x5a).contains($0) ? $0 + 32 : $0 }
        if isLabel(lower.span) { return lower }
        let isASCII: Bool = original.allSatisfy { $0 < 0x80 }
        return (isASCII ? nil : aLabel(String(decoding: original, as: UTF8.self))) ?? asciiLabel(lower)
    }

    /// Converts a lowercased name to a label by replacing each invalid byte, including non-ASCII ones, with `-` and
    /// collapsing runs of `-`.
    package static func asciiLabel(_ lower: [UInt8]) -> [UInt8] {
        var label: [UInt8] = Array(repeating: 0, count: min(lower.count, maxLabelBytes))
        var (count, last): (Int, UInt8) = (0, 0)
        for byte in lower where count < label.count {
            let mapped: UInt8 = isLabelByte(byte) ? byte : hyphen
            if mapped == hyphen, last == hyphen { continue }
            (label[count], last) = (mapped, mapped)
            count += 1
        }
        label.removeLast(label.count - count)
        return label
    }

    /// Returns whether `name` is already a valid label in lowercase, the form in which queries are looked up.
    package static func isLabel(_ name: ArraySlice<UInt8>) -> Bool {
        !name.isEmpty && name.count <= maxLabelBytes && name.allSatisfy(isLabelByte)
    }

    package static func isLabel(_ name: Span<UInt8>) -> Bool {
        !name.isEmpty && name.count <= maxLabelBytes && name.indices.allSatisfy { isLabelByte(name[$0]) }
    }

    package static func isLabel(_ name: some Collection<UInt8>) -> Bool { isLabel(Array(name)[...]) }

    private static func isLabelByte(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x61...0x7a, 0x30...0x39, hyphen, UInt8(ascii: "_"): true
        default: false
        }
    }

    /// Returns the A-label for a name, or nil if the name has no non-ASCII letters or digits.
    private static func aLabel(_ original: String) -> [UInt8]? {
        let hyphen: Unicode.Scalar = "-"
        var scalars: [Unicode.Scalar] = []
        for scalar in original.lowercased()._nfc {
            // An A-label cannot contain an underscore, or start or end with a hyphen.
            let mapped = isWordScalar(scalar) ? scalar : hyphen
            if mapped == hyphen, scalars.last ?? hyphen == hyphen { continue }
            guard scalars.count < maxLabelBytes else { break }
            scalars.append(mapped)
        }
        guard scalars.contains(where: { !$0.isASCII }) else { return nil }
        // Find the longest prefix that fits. Use binary search, because this runs under the store's lock.
        var (fits, tooLong) = (0, scalars.count + 1)
        var label: [UInt8] = []
        while tooLong - fits > 1 {
            let count = fits == 0 && tooLong > scalars.count ? scalars.count : (fits + tooLong) / 2
            var start = scalars.prefix(count)
            if start.last == hyphen { start.removeLast() }
            if let encoded = encodeALabel(start) { (fits, label) = (count, encoded) } else { tooLong = count }
        }
        return label
    }

    private static func encodeALabel(_ scalars: some Collection<Unicode.Scalar>) -> [UInt8]? {
        // Truncation may leave only ASCII, which needs no encoding.
        if scalars.allSatisfy(\.isASCII) { return scalars.map { UInt8(truncatingIfNeeded: $0.value) } }
        let prefix = Array("xn--".utf8)
        return Punycode.encode(scalars, maxBytes: maxLabelBytes - prefix.count).map { prefix + $0 }
    }

    /// Returns whether the scalar is a letter, a digit or a combining mark.
    private static func isWordScalar(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.isASCII { return scalar != "_" && isLabelByte(UInt8(truncatingIfNeeded: scalar.value)) }
        switch scalar.properties.generalCategory {
        case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter, .nonspacingMark,
            .spacingMark, .decimalNumber:
            return true
        default: return false
        }
    }
}

package import DNSWire

/// The key for caching and coalescing forwarded queries: the lowercased name, type, class, DO and CD.
package struct QuestionKey: Hashable, Sendable {
    /// The question section with its name lowercased, followed by a flags byte. Label lengths are below 64, so
    /// lowercasing never changes them.
    private let octets: [UInt8]

    /// The lowercased name in wire format, followed by the flags byte.
    package var name: [UInt8] { octets.dropLast(5) + octets.suffix(1) }
    /// The length of the question section in bytes.
    package var questionLength: Int { octets.count - 1 }
    /// The query type.
    package var type: RRType {
        let octets = octets.suffix(5)
        return RRType(rawValue: UInt16(octets[octets.startIndex]) << 8 | UInt16(octets[octets.startIndex + 1]))
    }

    /// Returns the flags byte that ends `name`.
    @inline(__always)
    static func flags(dnssecOK: Bool, checkingDisabled: Bool) -> UInt8 {
        (dnssecOK ? 1 : 0) | (checkingDisabled ? 2 : 0)
    }

    /// `question` is one uncompressed question in wire format.
    init(question: [UInt8], dnssecOK: Bool, checkingDisabled: Bool) {
        var octets = question
        // Lowercase A to Z (0x41 and the next 25), but not in the last four bytes, which are the type and class.
        for index in 0..<max(0, question.count - 4) where octets[index] &- 0x41 < 26 { octets[index] |= 0x20 }
        octets.append(Self.flags(dnssecOK: dnssecOK, checkingDisabled: checkingDisabled))
        self.octets = octets
    }
}

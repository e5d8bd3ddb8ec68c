package import DNSWire

/// The key for caching and coalescing forwarded queries: the lowercased name, type, class, DO and CD.
package struct QuestionKey: Hashable, Sendable {
    /// The lowercased name in wire format, followed by the flags byte. This is the key in `ForwardCache`.
    package let name: [UInt8]
    /// Computed once, because a cache miss looks the key up in several tables.
    private let digest: Int
    /// The query type.
    package let type: RRType
    private let rrClass: RRClass

    /// The length of the type and class that end a question.
    private static let fixedLength = 4

    /// `question` is one uncompressed question in wire format.
    init(question: [UInt8], dnssecOK: Bool, checkingDisabled: Bool) {
        let nameLength = question.count - Self.fixedLength
        type = RRType(rawValue: question.span.octets.uint16(at: nameLength))
        rrClass = RRClass(rawValue: question.span.octets.uint16(at: nameLength + 2))
        var name = [UInt8](repeating: 0, count: nameLength + 1)
        for index in 0..<nameLength { name[index] = Self.lowercased(question[index]) }
        name[nameLength] = Self.flags(dnssecOK: dnssecOK, checkingDisabled: checkingDisabled)
        self.name = name
        var hasher = Hasher()
        // Hashing eight bytes at a time is several times faster.
        let tail = name.count - name.count % 8
        for offset in stride(from: 0, to: tail, by: 8) { hasher.combine(name.span.octets.uint64(at: offset)) }
        hasher.combine(name[tail...].reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
        hasher.combine(UInt32(type.rawValue) << 16 | UInt32(rrClass.rawValue))
        digest = hasher.finalize()
    }

    package static func == (a: QuestionKey, b: QuestionKey) -> Bool {
        a.digest == b.digest && a.type == b.type && a.rrClass == b.rrClass && a.name == b.name
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(digest) }

    /// The length of the question section in bytes.
    package var questionLength: Int { name.count - 1 + Self.fixedLength }

    /// Whether the query has the DO bit.
    package var dnssecOK: Bool { name[name.count - 1] & Self.flags(dnssecOK: true, checkingDisabled: false) != 0 }

    /// The queried name. Allocates.
    package var ownerName: OwnerName { (try? OwnerName(wire: name.dropLast())) ?? .root }

    /// The number of labels in the name, excluding the root.
    package var labelCount: Int {
        var count = 0
        forEachLabel { _ in count += 1 }
        return count
    }

    /// The last label of the name, which is empty for the root.
    var topLevelLabel: ArraySlice<UInt8> {
        var last = 0..<0
        forEachLabel { last = $0 }
        return name[last]
    }

    /// Whether the first question of a message is this one, in any letter case.
    package func matchesQuestion(of message: [UInt8]) -> Bool {
        let (start, nameLength) = (QueryParser.nameOffset, name.count - 1)
        guard message.count >= start + questionLength else { return false }
        for index in 0..<nameLength where Self.lowercased(message[start + index]) != name[index] { return false }
        return message.span.octets.uint16(at: start + nameLength) == type.rawValue
            && message.span.octets.uint16(at: start + nameLength + 2) == rrClass.rawValue
    }

    /// Returns the flags byte that ends `name`.
    @inline(__always)
    static func flags(dnssecOK: Bool, checkingDisabled: Bool) -> UInt8 {
        (dnssecOK ? 1 : 0) | (checkingDisabled ? 2 : 0)
    }

    private func forEachLabel(_ body: (Range<Int>) -> Void) {
        var offset = 0
        while name[offset] != 0 {
            let end = offset + 1 + Int(name[offset])
            body(offset + 1..<end)
            offset = end
        }
    }

    /// Lowercases A to Z (0x41 and the next 25). Label lengths are below 64, so they never change.
    private static func lowercased(_ byte: UInt8) -> UInt8 { byte &- 0x41 < 26 ? byte | 0x20 : byte }
}

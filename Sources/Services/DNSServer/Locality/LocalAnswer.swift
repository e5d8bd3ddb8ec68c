import DNSWire

/// Which of a name's queries a response is for.
enum Audience: Equatable {
    /// The clients whose locality has its bit set, by the numbers of one `LocalityMap`. All that get the same
    /// instances share a response, so the number of responses does not depend on the number of networks.
    case clients(bits: [UInt8], numbering: Int)
    /// The queries for `ZONE._zone` below the name.
    case namedZone([UInt8])
}

/// A block that wraps a response together with its `Audience`. It has a type that no query can have, so ordinary
/// lookups skip it at no cost.
///
/// SAFETY: as for `AnswerBlock`, whose fields up to the flags it shares. The audience's bytes follow the header, and
/// the response follows them.
@safe
struct LocalAnswer {
    private enum Offset {
        /// `UInt16`: the type of the response.
        static var type: Int { 20 }
        /// `UInt16`: 1 for a named zone.
        static var kind: Int { 22 }
        /// `Int`.
        static var numbering: Int { 24 }
        /// `UInt32` each.
        static var audienceLength: Int { 32 }
        static var responseLength: Int { 36 }
        static var audience: Int { 40 }
    }

    /// NXNAME.
    private static var blockType: UInt16 { 128 }
    /// A name that has this many responses loses them all, because each lookup searches them.
    static let maxPerName: Int = 512

    private let block: RawBlock

    /// Returns nil for an ordinary response.
    @inline(__always)
    init?(_ answer: AnswerBlock) {
        guard answer.type == Self.blockType else { return nil }
        unsafe block = answer.block
    }

    /// Allocates the block. The caller frees or publishes it.
    static func make(_ answer: ComposedAnswer, for audience: Audience) -> AnswerBlock {
        let response: AnswerBlock = AnswerBlock.make(answer)
        defer { unsafe response.free() }
        let (bytes, kind, numbering): ([UInt8], UInt16, Int) =
            switch audience {
            case .clients(let bits, let numbering): (bits, 0, numbering)
            case .namedZone(let label): (label, 1, 0)
            }
        let start: Int = responseOffset(audienceLength: bytes.count)
        let block = unsafe RawBlock.allocate(start + response.size)
        unsafe block.store(blockType, at: AnswerBlock.Offset.type)
        unsafe block.store(response.flags & AnswerBlock.Flag.dnssec, at: AnswerBlock.Offset.flags)
        unsafe block.store(response.type, at: Offset.type)
        unsafe block.store(kind, at: Offset.kind)
        unsafe block.store(numbering, at: Offset.numbering)
        unsafe block.store(UInt32(bytes.count), at: Offset.audienceLength)
        unsafe block.store(UInt32(response.size), at: Offset.responseLength)
        unsafe block.copy(bytes, at: Offset.audience)
        unsafe block.copy(response.block.bytes(0, response.size), at: start)
        return unsafe AnswerBlock(block: block)
    }

    @inline(__always) var type: UInt16 { unsafe block.load(Offset.type, as: UInt16.self) }
    @inline(__always) var isForClients: Bool { unsafe block.load(Offset.kind, as: UInt16.self) == 0 }
    var size: Int { Self.responseOffset(audienceLength: audienceLength) + responseLength }

    @inline(__always) var response: AnswerBlock {
        let start: Int = Self.responseOffset(audienceLength: audienceLength)
        return unsafe AnswerBlock(block: block.slice(at: start, count: responseLength))
    }

    @inline(__always)
    func isFor(client number: Int, numbering: Int) -> Bool {
        isForClients && self.numbering == numbering && number &>> 3 < audienceLength
            && byte(number &>> 3) &>> UInt8(number & 7) & 1 != 0
    }

    @inline(__always)
    func isFor(zoneOfLength length: Int, _ label: (Int) -> UInt8) -> Bool {
        !isForClients && audienceLength == length && (0..<length).allSatisfy { byte($0) == label($0) }
    }

    /// Whether this response makes an earlier one obsolete.
    func supersedes(_ old: LocalAnswer) -> Bool {
        guard type == old.type, isForClients == old.isForClients else { return false }
        guard isForClients else { return old.isFor(zoneOfLength: audienceLength, byte) }
        return numbering != old.numbering
            || (0..<min(audienceLength, old.audienceLength)).contains { byte($0) & old.byte($0) != 0 }
    }

    @inline(__always) private var numbering: Int { unsafe block.load(Offset.numbering, as: Int.self) }
    @inline(__always) private var audienceLength: Int { unsafe Int(block.load(Offset.audienceLength, as: UInt32.self)) }
    @inline(__always) private var responseLength: Int { unsafe Int(block.load(Offset.responseLength, as: UInt32.self)) }

    @inline(__always)
    private func byte(_ index: Int) -> UInt8 { unsafe block.load(Offset.audience &+ index, as: UInt8.self) }

    @inline(__always)
    private static func responseOffset(audienceLength: Int) -> Int { Offset.audience &+ (audienceLength &+ 7) & ~7 }
}

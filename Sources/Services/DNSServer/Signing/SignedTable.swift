import DNSWire

/// The table after the body of an `AnswerBlock` with `Flag.signed`. Each entry describes an RRset (`SignedLayout`).
///
/// If the block also has `Flag.selects`, its body is a sequence of complete blocks instead of records, and each entry
/// locates one of them.
///
/// SAFETY: `pack` writes a header and its entries into `size(entries:)` bytes, and only indices below `count` are read.
/// The entries refer to records and bytes of the same block. A table is valid for as long as its block is.
@safe
package struct SignedTable {
    private let block: RawBlock

    /// Byte offsets of the header fields, which are `UInt16` each.
    private enum Offset {
        static var count: Int { 0 }
        static var isCompactDenial: Int { 2 }
        static var entries: Int { 4 }
    }

    /// Each entry has three `UInt16`: the fields of `SignedLayout.RRset`, or an alternative's body offset and size.
    private static var entrySize: Int { 6 }
    /// The most entries of a block with alternatives.
    package static var maxDraws: Int { 64 }

    @inline(__always) package static func size(entries: Int) -> Int { Offset.entries &+ entrySize &* entries }

    /// The table of a block with `Flag.signed`.
    @inline(__always)
    init(of answer: AnswerBlock) {
        let start = answer.bodyOffset &+ answer.bodyBytes
        let count = unsafe Int(answer.block.load(start &+ Offset.count, as: UInt16.self))
        unsafe block = answer.block.slice(at: start, count: Self.size(entries: count))
    }

    @inline(__always) var count: Int { field(at: Offset.count) }
    @inline(__always) var isCompactDenial: Bool { field(at: Offset.isCompactDenial) != 0 }

    @inline(__always)
    func rrset(_ index: Int) -> SignedLayout.RRset {
        let entry = Self.size(entries: index)
        return SignedLayout.RRset(
            dataEnd: field(at: entry), end: field(at: entry &+ 2), rotates: field(at: entry &+ 4) != 0)
    }

    /// Returns one of the responses in `answer`, which has `Flag.selects`. It is valid for as long as `answer` is.
    @inline(__always)
    func alternative(in answer: AnswerBlock, random: UInt64) -> AnswerBlock {
        let index = Int(truncatingIfNeeded: ((random &>> 32) &* UInt64(truncatingIfNeeded: count)) &>> 32)
        let entry = Self.size(entries: index)
        return unsafe AnswerBlock(
            block: answer.block.slice(at: answer.bodyOffset &+ field(at: entry), count: field(at: entry &+ 2)))
    }

    @inline(__always) private func field(at offset: Int) -> Int { unsafe Int(block.load(offset, as: UInt16.self)) }

    /// Returns the body and the table of a block.
    static func pack(_ content: SignedContent, body: [UInt8]) -> (body: [UInt8], table: [UInt8]) {
        var body = body
        var fields: [Int]
        switch content {
        case .rrsets(let layout):
            fields = [layout.sets.count, layout.isCompactDenial ? 1 : 0]
            for set in layout.sets { fields += [set.dataEnd, set.end, set.rotates ? 1 : 0] }
        case .alternatives(let answers, let draws):
            let ranges = answers.map { answer in
                let packed = AnswerBlock.make(answer)
                defer { unsafe packed.free() }
                let start = body.count
                unsafe body += packed.block.bytes(0, packed.size)
                return start..<body.count
            }
            fields = [draws.count, 0]
            for index in draws { fields += [ranges[index].lowerBound, ranges[index].count, 0] }
        }
        return (body, unsafe fields.map { UInt16($0) }.withUnsafeBytes { unsafe Array($0) })
    }
}

/// Where the RRsets of an encoded response are. `SignedTable` is its packed form.
package struct SignedLayout: Sendable {
    /// A set starts where the previous one ends. The numbers are record indices.
    package struct RRset: Sendable {
        /// The end of the records, where the signatures start.
        let dataEnd: Int
        let end: Int
        let rotates: Bool

        package init(dataEnd: Int, end: Int, rotates: Bool) {
            (self.dataEnd, self.end, self.rotates) = (dataEnd, end, rotates)
        }
    }

    let sets: [RRset]
    let isCompactDenial: Bool

    package init(sets: [RRset], isCompactDenial: Bool) { (self.sets, self.isCompactDenial) = (sets, isCompactDenial) }
}

/// What a `ComposedAnswer` with signatures stores in addition to its records, or instead of them.
package enum SignedContent: Sendable {
    case rrsets(SignedLayout)
    /// Complete responses, of which each query gets one. `draws` holds indices into them, which are equally likely.
    case alternatives([ComposedAnswer], draws: [Int])
}

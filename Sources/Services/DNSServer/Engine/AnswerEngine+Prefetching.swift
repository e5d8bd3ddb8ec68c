import CDatagram
import DNSWire

/// Parses the queries of a batch into scratch slots and prefetches the memory that their responses need. SAFETY: the
/// invariants documented on `AnswerEngine` apply.
extension AnswerEngine {
    /// The size of one scratch slot. It holds the zero-padded lowercased name, its hash, the parsed query and the
    /// likely address of the name's node, which `lookAhead` replaces with that of its first response.
    static let slotStride = 320
    /// The offsets within a slot. The name comes first, and takes up to 255 bytes plus padding.
    private static let hashOffset = 272
    static let parsedOffset = 280
    private static let addressOffset = 304
    /// The number of scratch slots, which is the largest batch.
    static let slots = 64
    static var selectionOffset: Int { slotStride * slots + 64 }

    /// The records chosen for the response with a selection that is being written.
    @inline(__always)
    var selection: RecordSelection {
        unsafe RecordSelection(block: scratch.slice(at: Self.selectionOffset, count: RecordSelection.size))
    }

    /// The part of a scratch slot that holds the folded name and its zero padding.
    @inline(__always)
    func nameBuffer(at offset: Int) -> UnsafeMutableRawPointer {
        unsafe scratch.pointer(at: offset, count: Self.hashOffset)
    }

    /// The lowercased name of the current query.
    @inline(__always)
    var foldedBytes: UnsafeRawPointer { unsafe UnsafeRawPointer(nameBuffer(at: nameOffset)) }

    /// Parses a query into `slot` (below 64), hashes its name and prefetches its hash table bucket.
    mutating func prepare(_ slot: Int, _ query: UnsafeRawPointer, length: Int) {
        assert(slot >= 0 && slot < Self.slots)
        let base = slot &* Self.slotStride
        let parsed = unsafe QueryParser.parse(
            RawSpan(_unsafeStart: query, byteCount: length &+ 16), length: length)
        unsafe scratch.store(parsed, at: base &+ Self.parsedOffset)
        guard parsed.disposition == .answer else { return }
        assert(parsed.nameLength <= TreeName.maxBytes && parsed.bodyOffset <= length)
        let hash = unsafe table.fold(query + WireFormat.headerSize, parsed.nameLength, to: nameBuffer(at: base))
        unsafe scratch.store(hash, at: base &+ Self.hashOffset)
        unsafe cdatagram_prefetch(table.prefetchAddress(hash))
    }

    /// Prefetches the memory for the first `count` prepared queries, one level of pointers at a time.
    func lookAhead(_ count: Int) {
        guard count > 1 else { return }
        for slot in 0..<count {
            let candidate: UInt = table.firstCandidate(hash(slot))
            unsafe scratch.store(candidate, at: slot &* Self.slotStride &+ Self.addressOffset)
            prefetch(candidate)
        }
        for slot in 0..<count {
            let candidate: UInt = unsafe scratch.load(slot &* Self.slotStride &+ Self.addressOffset, as: UInt.self)
            guard candidate != 0 else { continue }
            let node = unsafe NameNode(address: candidate)
            let answers: UInt = node.answers
            unsafe scratch.store(answers, at: slot &* Self.slotStride &+ Self.addressOffset)
            prefetch(answers)
            if node.isShort { prefetchLines(at: node.suffix.address) }
        }
        for slot in 0..<count {
            let answers = unsafe scratch.load(slot &* Self.slotStride &+ Self.addressOffset, as: UInt.self)
            guard answers != 0 else { continue }
            // If the first block is for another type, prefetch the next one.
            let first = unsafe AnswerBlock(address: answers)
            let parsed = unsafe scratch.load(slot &* Self.slotStride &+ Self.parsedOffset, as: ParsedQuery.self)
            if first.type != parsed.qtype.rawValue { prefetch(first.next) }
        }
    }

    @inline(__always)
    private func prefetch(_ address: UInt) { if address != 0 { prefetchLines(at: address) } }

    /// Prefetches two 64-byte cache lines.
    @inline(__always)
    private func prefetchLines(at address: UInt) {
        unsafe cdatagram_prefetch(UnsafeRawPointer(bitPattern: address))
        unsafe cdatagram_prefetch(UnsafeRawPointer(bitPattern: address &+ 64))
    }

    @inline(__always)
    func disposition(_ slot: Int) -> QueryDisposition {
        unsafe scratch.load(slot &* Self.slotStride &+ Self.parsedOffset, as: ParsedQuery.self).disposition
    }

    @inline(__always)
    func hash(_ slot: Int) -> UInt64 {
        unsafe scratch.load(slot &* Self.slotStride &+ Self.hashOffset, as: UInt64.self)
    }
}

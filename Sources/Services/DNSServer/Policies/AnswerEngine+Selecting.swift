import DNSWire
import RegistryStore

/// An engine's working memory for one response with a selection.
///
/// SAFETY: the block has `size` bytes. A body has at most 65,000 bytes and a record at least 11, so record indices and
/// positions are below `maxRecords`, and body offsets fit in 16 bits.
@safe
struct RecordSelection {
    let block: RawBlock

    private static var maxRecords: Int { 6_000 }
    /// Each position of the response has two `UInt16`: the record's index and the offset of its TTL in the output.
    private static var positionSize: Int { 4 }
    /// One byte for each record follows, which is set once the record is in the additional section.
    private static var marksOffset: Int { maxRecords &* positionSize }
    static var size: Int { marksOffset &+ maxRecords }

    @inline(__always) func record(at position: Int) -> Int {
        unsafe Int(block.load(position &* Self.positionSize, as: UInt16.self))
    }
    @inline(__always) func setRecord(_ record: Int, at position: Int) {
        assert(record < Self.maxRecords && position < Self.maxRecords)
        unsafe block.store(UInt16(truncatingIfNeeded: record), at: position &* Self.positionSize)
    }
    @inline(__always) func ttlOffset(at position: Int) -> Int {
        unsafe Int(block.load(position &* Self.positionSize &+ 2, as: UInt16.self))
    }
    @inline(__always) func setTTLOffset(_ offset: Int, at position: Int) {
        assert(offset <= UInt16.max && position < Self.maxRecords)
        unsafe block.store(UInt16(truncatingIfNeeded: offset), at: position &* Self.positionSize &+ 2)
    }

    @inline(__always) func setMarked(_ isMarked: Bool, record: Int) {
        unsafe block.store(UInt8(isMarked ? 1 : 0), at: Self.marksOffset &+ record)
    }
    @inline(__always) func isMarked(record: Int) -> Bool {
        unsafe block.load(Self.marksOffset &+ record, as: UInt8.self) != 0
    }
}

/// Writes the responses of blocks with `Flag.selects`, one selected record at a time.
///
/// SAFETY: the invariants documented on `AnswerEngine` apply. Each record is copied only after checking that it ends
/// within `room`, and all other stores are inside records that have been copied.
extension AnswerEngine {
    /// The distance from an SRV record's TTL to its target: the TTL, RDLENGTH, priority, weight and port.
    private static var targetDistance: Int { 12 }
    private static var laneSize: Int { MemoryLayout<NameHash.Lane>.size }

    @inline(never)
    mutating func write(
        selecting block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let out = unsafe output.bytes
        let base = parsed.bodyOffset
        let room = output.maxLength &- base &- parsed.optSize
        guard room > 0 else { return .drop }
        unsafe NameHash.copyRoughly(query, base, to: out)
        let flags = block.flags
        let selected = select(from: block)
        var wanted = selected
        if flags & AnswerBlock.Flag.limitsAnswerCount != 0, !parsed.hasEDNS,
            output.limit <= WireFormat.maxClassicUDPSize
        {
            wanted = min(wanted, AnswerBlock.maxAnswersWithoutEDNS)
        }
        let body = unsafe out + base
        var (answers, bytes): (Int, Int)
        // Addresses of one type and owner all have the size of the first.
        let size = block.end(0)
        if block.firstRotating == 0, parsed.qtype.rawValue != AnswerBlock.serviceType, size >= Self.laneSize,
            size <= 2 &* Self.laneSize, size &* block.answerCount == block.bodyBytes, size &* wanted <= room
        {
            unsafe copyAddresses(wanted, size: size, of: block, to: body)
            (answers, bytes) = (wanted, size &* wanted)
        } else {
            (answers, bytes) = unsafe copyAnswers(wanted, of: block, to: body, room: room)
        }
        var additionals = 0
        // The owner names of additional records are pointers to the targets, which must be within their reach.
        if answers == selected, block.additionalCount > 0, base &+ bytes <= Int(WireFormat.pointerOffsetMask) {
            (additionals, bytes) = unsafe copyAdditionals(
                ofAnswers: answers, of: block, to: body, bodyOffset: base, at: bytes, room: room)
        }
        assert(bytes <= room)
        let truncated = answers < selected || flags & AnswerBlock.Flag.partial != 0
        let authoritative = flags & AnswerBlock.Flag.authoritative != 0 ? WireFormat.Header.authoritative : 0
        unsafe writeHeader(
            to: out, query: query, rcode: UInt8(truncatingIfNeeded: block.rcode),
            flags: authoritative | (truncated ? WireFormat.Header.truncated : 0), answers: answers, authorities: 0,
            additionals: additionals &+ parsed.optCount)
        if truncated { counters.truncated &+= 1 }
        counters.answered &+= 1
        let length = unsafe appendOPT(for: parsed, to: out, at: base &+ bytes)
        guard hasPreservedLeases else { return .response(length: length) }
        return unsafe .response(length: markIfStale(block, for: parsed, in: output, length: length))
    }

    /// Fills `selection` with the aliases and the candidates for one response, and returns their number.
    @inline(__always)
    private mutating func select(from block: AnswerBlock) -> Int {
        let (selection, aliases) = (selection, block.firstRotating)
        var count = 0
        while count < aliases {
            selection.setRecord(count, at: count)
            count &+= 1
        }
        block.selection.select(random: nextRandom()) { candidate in
            selection.setRecord(aliases &+ candidate, at: count)
            count &+= 1
        }
        return count
    }

    /// A faster `copyAnswers` for a block whose records all have `size` bytes, from one to two lanes. The caller has
    /// checked that `count` of them fit.
    @inline(never)
    private mutating func copyAddresses(
        _ count: Int, size: Int, of block: AnswerBlock, to body: UnsafeMutableRawPointer
    ) {
        let (selection, slots, ttlOffset) = (selection, block.slots, block.ttlOffset(0))
        let source = unsafe block.body
        let isUniform = block.flags & AnswerBlock.Flag.uniformTTL != 0
        var (shortest, left) = (block.ttlCap, Int64.max)
        for position in 0..<count {
            let record = selection.record(at: position)
            let (from, to) = unsafe (source + record &* size, body + position &* size)
            let ttl = unsafe UInt32(bigEndian: from.loadUnaligned(fromByteOffset: ttlOffset, as: UInt32.self))
            let lease = deadlines.answerMilliseconds(block.slot(record, in: slots), now: now)
            unsafe NameHash.copyLane(from, 0, to: to)
            unsafe NameHash.copyLane(from, size &- Self.laneSize, to: to)
            if isUniform {
                (shortest, left) = (min(shortest, ttl), min(left, lease))
            } else {
                unsafe store(min(ttl, seconds(lease)), in: to, at: ttlOffset)
            }
        }
        guard isUniform else { return }
        shortest = min(shortest, seconds(left))
        for position in 0..<count { unsafe store(shortest, in: body, at: position &* size &+ ttlOffset) }
    }

    /// Copies up to `wanted` selected records while they fit, and sets their TTLs. Returns their number and size.
    @inline(never)
    private mutating func copyAnswers(
        _ wanted: Int, of block: AnswerBlock, to body: UnsafeMutableRawPointer, room: Int
    ) -> (count: Int, bytes: Int) {
        let (selection, slots) = (selection, block.slots)
        let source = unsafe block.body
        let isUniform = block.flags & AnswerBlock.Flag.uniformTTL != 0
        var (shortest, left) = (block.ttlCap, Int64.max)
        var (count, bytes) = (0, 0)
        while count < wanted {
            let record = selection.record(at: count)
            let (start, storedTTL) = (block.start(record), block.ttlOffset(record))
            let length = block.end(record) &- start
            guard bytes &+ length <= room else { break }
            let ttl = unsafe UInt32(bigEndian: source.loadUnaligned(fromByteOffset: storedTTL, as: UInt32.self))
            let lease = deadlines.answerMilliseconds(block.slot(record, in: slots), now: now)
            unsafe Self.copyRecord(source + start, length, to: body + bytes)
            let ttlOffset = bytes &+ storedTTL &- start
            selection.setTTLOffset(ttlOffset, at: count)
            if isUniform {
                (shortest, left) = (min(shortest, ttl), min(left, lease))
            } else {
                unsafe store(min(ttl, seconds(lease)), in: body, at: ttlOffset)
            }
            count &+= 1
            bytes &+= length
        }
        guard isUniform else { return (count, bytes) }
        shortest = min(shortest, seconds(left))
        for position in 0..<count { unsafe store(shortest, in: body, at: selection.ttlOffset(at: position)) }
        return (count, bytes)
    }

    /// Appends the additional records of the selected SRV records after `answerBytes` bytes: all of them, or none if
    /// they do not fit. Returns their number and the new size of the body.
    @inline(never)
    private mutating func copyAdditionals(
        ofAnswers answers: Int, of block: AnswerBlock, to body: UnsafeMutableRawPointer, bodyOffset base: Int,
        at answerBytes: Int, room: Int
    ) -> (count: Int, bytes: Int) {
        let (selection, table, aliases) = (selection, block.selection, block.firstRotating)
        let source = unsafe block.body
        let placeholder = WireFormat.pointerTag | UInt16(truncatingIfNeeded: SelectionPlan.targetPlaceholder)
        for position in aliases..<answers {
            selection.setMarked(false, record: table.additionals(of: selection.record(at: position) &- aliases).start)
        }
        var (count, bytes) = (0, answerBytes)
        for position in aliases..<answers {
            var (record, end) = table.additionals(of: selection.record(at: position) &- aliases)
            // Several SRV records may have the same target.
            guard record < end, !selection.isMarked(record: record) else { continue }
            selection.setMarked(true, record: record)
            let target = base &+ selection.ttlOffset(at: position) &+ Self.targetDistance
            while record < end {
                let start = block.start(record)
                let length = block.end(record) &- start
                guard bytes &+ length <= room else { return (0, answerBytes) }
                unsafe Self.copyRecord(source + start, length, to: body + bytes)
                if unsafe source.loadUnaligned(fromByteOffset: start, as: UInt16.self) == placeholder.bigEndian {
                    unsafe store(WireFormat.pointerTag | UInt16(truncatingIfNeeded: target), in: body, at: bytes)
                }
                unsafe store(
                    cappedTTL(of: block, record: record), in: body, at: bytes &+ block.ttlOffset(record) &- start)
                (record, count, bytes) = (record &+ 1, count &+ 1, bytes &+ length)
            }
        }
        return (count, bytes)
    }

    @inline(__always)
    private static func copyRecord(_ source: UnsafeRawPointer, _ length: Int, to target: UnsafeMutableRawPointer) {
        // Only an alias can be shorter than an A record.
        guard length >= AnswerBlock.addressSize else {
            return unsafe target.copyMemory(from: source, byteCount: length)
        }
        unsafe NameHash.copyExactly(source, length, to: target)
    }
}

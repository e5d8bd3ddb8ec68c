import DNSWire
import RegistryStore

/// Writes the records that follow the question section, and tracks the offsets of their TTLs.
///
/// Compression is minimal: a name's suffix may point into the question, and an owner name may point to a target written
/// earlier. RDATA names are compressed only where RFC 3597 section 4 allows (`compressible`).
package struct BodyWriter {
    /// The query name in wire format, in the view's letter case. Pointers assume that it is at offset 12.
    private let queryName: [UInt8]
    /// The message offset of the body: after the 12-byte header, the query name, QTYPE and QCLASS.
    private let base: Int
    package private(set) var body: [UInt8] = []
    package private(set) var records: [ComposedAnswer.Record] = []
    /// The wire form and message offset of the last record's target.
    package private(set) var lastTarget: (name: [UInt8], offset: Int)?

    /// - Parameter count: The estimated number of records.
    package init(queryName: [UInt8], expecting count: Int = 1) {
        self.queryName = queryName
        records.reserveCapacity(count)
        body.reserveCapacity(count * 64)
        base = 12 + queryName.count + 4
    }

    /// The size of the message so far, excluding OPT.
    var messageBytes: Int { base + body.count }

    /// Starts a record and returns the RDATA offset to pass to `end`.
    ///
    /// - Parameters:
    ///   - ownerOffset: The message offset of an earlier copy of the owner name, if any.
    ///   - deadlineSlot: The index in `LeaseDeadlines` of the instance's lease. Each time the response is sent, the
    ///     record's TTL is capped at the time left on that lease.
    mutating func begin(
        owner: [UInt8], at ownerOffset: Int? = nil, type: RRType, rrclass: RRClass = .in, ttl: UInt32,
        deadlineSlot: UInt32 = LeaseDeadlines.none
    ) -> Int {
        lastTarget = nil
        // A compression pointer is two set bits and a 14-bit offset (RFC 1035 section 4.1.4).
        if let ownerOffset, ownerOffset < 0x4000 {
            put16(0xC000 | UInt16(ownerOffset))
        } else {
            put(name: owner, compress: true)
        }
        put16(type.rawValue)
        put16(rrclass.rawValue)
        records.append(.init(ttlOffset: body.count, end: 0, deadlineSlot: deadlineSlot, ttl: ttl))
        put32(ttl)
        put16(0)
        return body.count
    }

    /// Ends the record whose RDATA began at `rdata`.
    mutating func end(rdata: Int) {
        let length = body.count - rdata
        body[rdata - 2] = UInt8(truncatingIfNeeded: length >> 8)
        body[rdata - 1] = UInt8(truncatingIfNeeded: length)
        records[records.count - 1].end = body.count
    }

    /// Removes all but the first `count` records.
    mutating func rollBack(records count: Int) {
        records.removeLast(records.count - count)
        body.removeLast(body.count - (records.last?.end ?? 0))
        lastTarget = nil
    }

    mutating func put8(_ value: UInt8) { body.append(value) }
    mutating func put16(_ value: UInt16) {
        body.append(UInt8(truncatingIfNeeded: value >> 8))
        body.append(UInt8(truncatingIfNeeded: value))
    }
    mutating func put32(_ value: UInt32) {
        put16(UInt16(truncatingIfNeeded: value >> 16))
        put16(UInt16(truncatingIfNeeded: value))
    }
    mutating func put(_ bytes: some Sequence<UInt8>) { body.append(contentsOf: bytes) }

    /// Writes a name in RDATA and remembers its offset.
    mutating func putTarget(_ name: [UInt8], compress: Bool) {
        lastTarget = (name, base + body.count)
        put(name: name, compress: compress)
    }

    /// Writes the name that a `NameNode`, an entry of the view's name table, stores. It is not compressed.
    mutating func put(_ name: NameNode) { name.append(to: &body) }

    /// Whether a label of the question starts `length` bytes before its end. A pointer may only target such a position.
    private func questionHasSuffix(_ length: Int) -> Bool {
        var position = 0
        while position < queryName.count, queryName[position] != 0, queryName.count - position > length {
            position += 1 + Int(queryName[position])
        }
        return position < queryName.count && queryName[position] != 0 && queryName.count - position == length
    }

    /// Writes a name. If `compress` is true, a suffix shared with the question becomes a pointer.
    mutating func put(name: [UInt8], compress: Bool) {
        guard compress else { return put(name) }
        var position = 0
        while position < name.count, name[position] != 0 {
            let left = name.count - position
            if questionHasSuffix(left), name[position...].elementsEqual(queryName[(queryName.count - left)...]) {
                put16(0xC000 | UInt16(12 + queryName.count - left))
                return
            }
            let next = position + 1 + Int(name[position])
            put(name[position..<min(next, name.count)])
            position = next
        }
        put8(0)
    }
}

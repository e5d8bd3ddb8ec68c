import DNSWire
import RegistryStore

/// A precomputed response for one name and type: its records, and the offsets of their TTLs.
///
/// Layout: the header (`Offset`), then one `RecordOffset` entry per record. If the flags say so, one lease slot per
/// record (`ownLeases`), the `Dependencies` (`stamped`) and the extension (`ExtensionOffset`) follow. The body comes
/// next, with TTLs that are not yet capped by a lease, and then the `SignedTable` or `SelectionTable`, if there is one.
/// A response with one address takes 56 bytes. A `SoleRegistration` uses other fields after the flags.
///
/// SAFETY: `make` computes every offset in the block from the sizes that it allocates. A value is valid while its owner
/// holds it or, once published, inside the epoch in which it was loaded. Record numbers are below `recordCount`.
@safe
package struct AnswerBlock {
    let block: RawBlock

    /// Byte offsets of the header fields.
    enum Offset {
        /// `UInt`: the address of the name's next answer, or 0.
        static var next: Int { 0 }
        /// `UInt32` each: the zone's number and its stamp.
        static var zone: Int { 8 }
        static var zoneStamp: Int { 12 }
        /// `UInt16` each, from here to `bodyStart`.
        static var type: Int { 16 }
        static var flags: Int { 18 }
        /// The low byte of the header's flags: the RCODE and AD.
        static var rcode: Int { 20 }
        static var bodyLength: Int { 22 }
        static var answerCount: Int { 24 }
        static var authorityCount: Int { 26 }
        static var additionalCount: Int { 28 }
        static var bodyStart: Int { 30 }
        /// `UInt32`: the slot of the lease that caps all records.
        static var deadlineSlot: Int { 32 }
        static var records: Int { 36 }
    }

    /// Byte offsets within a record's entry. Both fields are `UInt16` offsets into the body.
    private enum RecordOffset {
        static var ttl: Int { 0 }
        static var end: Int { 2 }
    }

    /// Byte offsets within the extension.
    private enum ExtensionOffset {
        /// `UInt64`: the view's change count, or the time at which a forwarded response was cached.
        static var stamp: Int { 0 }
        /// `Int64`: monotonic milliseconds.
        static var validUntil: Int { 8 }
        /// `UInt32`: seconds.
        static var ttlCap: Int { 16 }
        /// `UInt16` each: the first answer and the first additional record that rotate.
        static var firstRotating: Int { 20 }
        static var firstRotatingAdditional: Int { 22 }
    }

    enum Flag {
        static let authoritative: UInt16 = 1
        static let noData: UInt16 = 2
        /// All answer records get the shortest TTL among them, up to `ttlCap`.
        static let uniformTTL: UInt16 = 4
        /// The answer records are rotated.
        static let rotatesAnswers: UInt16 = 8
        /// The response is valid only until one of its `Dependencies` changes after `viewStamp`.
        static let stamped: UInt16 = 16
        /// Records were omitted, so TC is set.
        static let partial: UInt16 = 32
        static let rotatesAdditionals: UInt16 = 64
        /// UDP clients without EDNS get at most `maxAnswersWithoutEDNS` answers.
        static let limitsAnswerCount: UInt16 = 128
        /// Each record has its own lease slot.
        static let ownLeases: UInt16 = 256
        /// The block has an extension (`ExtensionOffset`).
        static let extended: UInt16 = 512
        /// The response is from the forward cache, and its TTLs count down.
        static let forwarded: UInt16 = 2048
        /// Only the TTLs differ between responses, and the body has at least 16 bytes.
        static let plain: UInt16 = 1024
        /// The block stores a `SoleRegistration` instead of records.
        static let sole: UInt16 = 4096
        /// The response is the `ResponseVariant.dnssec` one.
        static let dnssec: UInt16 = 8192
        /// A `SelectionTable` selects and orders the answers from `firstRotating` on.
        static let selects: UInt16 = 16384
        /// The response has signatures and a `SignedTable`. With `selects`, that table selects one of several
        /// responses.
        static let signed: UInt16 = 32768
    }
    /// The answer limit for UDP clients without EDNS, like Consul's `udp_answer_limit`.
    static let maxAnswersWithoutEDNS = 3
    private static let recordSize = 4
    private static let slotSize = 4
    private static let extensionSize = 24
    private static let dependenciesSize: Int = 16
    /// The size of an A record: a pointer to its name, then type, class, TTL, length and address.
    static let addressSize = 16

    /// Allocates the block of an answer, whose body has at most 65,000 bytes. The caller frees or publishes it.
    static func make(_ answer: ComposedAnswer) -> AnswerBlock {
        if let sole = answer.sole { return make(sole, zone: answer.zone) }
        let flags = flags(of: answer)
        let (records, signedTable) = answer.signed.map { SignedTable.pack($0, body: answer.body) } ?? (answer.body, [])
        let count = answer.records.count + answer.addresses.count
        let bytes = records.count + answer.addresses.count * addressSize
        let slots = Offset.records + count * recordSize
        let dependencies: Int = slots + (flags & Flag.ownLeases == 0 ? 0 : count * slotSize)
        let extensionStart = dependencies + (flags & Flag.stamped == 0 ? 0 : dependenciesSize)
        let body = extensionStart + (flags & Flag.extended == 0 ? 0 : extensionSize)
        let table = answer.selection == nil ? signedTable.count : SelectionTable.size(count: answer.rotating.count)
        let result = unsafe AnswerBlock(block: .allocate(body + bytes + table))
        let block = unsafe result.block
        unsafe block.store(answer.zone.number, at: Offset.zone)
        unsafe block.store(answer.zone.stamp, at: Offset.zoneStamp)
        unsafe block.store(answer.type.rawValue, at: Offset.type)
        unsafe block.store(flags, at: Offset.flags)
        let authenticData = answer.isAuthenticated ? WireFormat.Header.authenticData : 0
        unsafe block.store(UInt16(answer.rcode.rawValue) | authenticData, at: Offset.rcode)
        unsafe block.store(UInt16(bytes), at: Offset.bodyLength)
        unsafe block.store(UInt16(answer.answerCount), at: Offset.answerCount)
        unsafe block.store(UInt16(answer.authorityCount), at: Offset.authorityCount)
        unsafe block.store(UInt16(answer.additionalCount), at: Offset.additionalCount)
        unsafe block.store(UInt16(body), at: Offset.bodyStart)
        let first = answer.records.first?.deadlineSlot ?? answer.addresses.first?.deadlineSlot
        unsafe block.store(first ?? LeaseDeadlines.none, at: Offset.deadlineSlot)
        unsafe block.copy(records, at: body)
        if !signedTable.isEmpty { unsafe block.copy(signedTable, at: body + bytes) }
        for (number, record) in answer.records.enumerated() {
            let entry = Offset.records + number * recordSize
            unsafe block.store(UInt16(record.ttlOffset), at: entry + RecordOffset.ttl)
            unsafe block.store(UInt16(record.end), at: entry + RecordOffset.end)
            if flags & Flag.ownLeases != 0 { unsafe block.store(record.deadlineSlot, at: slots + number * slotSize) }
            unsafe block.store(record.ttl.bigEndian, at: body + record.ttlOffset)
        }
        for (number, record) in answer.addresses.enumerated() {
            let entry = Offset.records + number * recordSize
            let start = number * addressSize
            unsafe block.store(UInt16(start + 6), at: entry + RecordOffset.ttl)
            unsafe block.store(UInt16(start + addressSize), at: entry + RecordOffset.end)
            if flags & Flag.ownLeases != 0 { unsafe block.store(record.deadlineSlot, at: slots + number * slotSize) }
            // A pointer to the query name, type A, class IN, the TTL, RDLENGTH 4 and the address.
            let ttl = UInt64(record.ttl)
            let fields = UInt64(WireFormat.queryNamePointer) << 48 | WireFormat.addressTypeAndClass << 16
            unsafe block.store((fields | ttl >> 16).bigEndian, at: body + start)
            let data = WireFormat.addressDataSize << 32 | UInt64(record.address)
            unsafe block.store((ttl << 48 | data).bigEndian, at: body + start + 8)
        }
        if let stamp = answer.stamp { unsafe block.store(stamp.dependencies.numbers, at: dependencies) }
        if flags & Flag.extended != 0 {
            unsafe block.store(
                answer.stamp?.changes ?? UInt64(bitPattern: answer.cachedSince ?? 0),
                at: extensionStart + ExtensionOffset.stamp)
            unsafe block.store(answer.validUntil, at: extensionStart + ExtensionOffset.validUntil)
            unsafe block.store(answer.uniformTTLCap ?? UInt32.max, at: extensionStart + ExtensionOffset.ttlCap)
            unsafe block.store(UInt16(answer.rotating.lowerBound), at: extensionStart + ExtensionOffset.firstRotating)
            unsafe block.store(
                UInt16(answer.rotatingAdditionals.lowerBound),
                at: extensionStart + ExtensionOffset.firstRotatingAdditional)
        }
        if let plan = answer.selection { result.selection.store(plan) }
        return result
    }

    private static func flags(of answer: ComposedAnswer) -> UInt16 {
        var flags: UInt16 = 0
        if answer.uniformTTLCap != nil { flags |= Flag.uniformTTL }
        if answer.stamp != nil { flags |= Flag.stamped }
        if answer.cachedSince != nil { flags |= Flag.forwarded }
        if answer.rotating.count > 1 { flags |= Flag.rotatesAnswers }
        if answer.rotatingAdditionals.count > 1 { flags |= Flag.rotatesAdditionals }
        if answer.selection != nil { flags |= Flag.selects }
        if flags != 0 || answer.validUntil != .max { flags |= Flag.extended }
        if answer.isNoData { flags |= Flag.noData }
        if answer.isPartial { flags |= Flag.partial }
        if answer.limitsAnswerCount { flags |= Flag.limitsAnswerCount }
        if answer.records.contains(where: { $0.deadlineSlot != answer.records[0].deadlineSlot })
            || answer.addresses.contains(where: { $0.deadlineSlot != answer.addresses[0].deadlineSlot })
        {
            flags |= Flag.ownLeases
        }
        // Expiry and stamps are checked before writing, so they don't prevent the plain path.
        let others = flags & ~(Flag.extended | Flag.stamped)
        if others == 0, answer.body.count >= 16 || !answer.addresses.isEmpty { flags |= Flag.plain }
        switch answer.signed {
        case .rrsets(let layout)?:
            flags |= Flag.signed
            if layout.isCompactDenial || answer.answerCount == 0 || layout.sets.contains(where: \.rotates) {
                flags &= ~Flag.plain
            }
        case .alternatives?: flags |= Flag.signed | Flag.selects
        case nil: break
        }
        if answer.authoritative { flags |= Flag.authoritative }
        if answer.variant == .dnssec { flags |= Flag.dnssec }
        return flags
    }

    /// An upper limit for the size in bytes of the block of a signed answer without alternatives.
    package static func maxSize(of answer: ComposedAnswer) -> Int {
        let count = answer.records.count
        return Offset.records + count * (recordSize + slotSize) + dependenciesSize + extensionSize
            + answer.body.count + SignedTable.size(entries: count)
    }

    /// The size in bytes.
    var size: Int {
        guard flags & Flag.sole == 0 else { return Self.soleSize }
        if let local = LocalAnswer(self) { return local.size }
        if flags & Flag.signed != 0 {
            return bodyOffset + bodyBytes + SignedTable.size(entries: SignedTable(of: self).count)
        }
        let table = flags & Flag.selects == 0 ? 0 : SelectionTable.size(count: answerCount - firstRotating)
        return bodyOffset + bodyBytes + table
    }

    /// The size with malloc's overhead: an 8-byte header, and padding to a multiple of 16.
    var allocatedBytes: Int { max(32, (size + 23) & ~15) }

    /// A copy of this answer that links to `next`.
    func copy(next: UInt) -> AnswerBlock {
        let size = size
        let result = unsafe AnswerBlock(block: .allocate(size))
        unsafe result.block.copy(block.bytes(0, size), at: 0)
        result.setNext(next)
        return result
    }

    @inline(__always) var address: UInt { unsafe block.address }

    /// The records in wire format, `bodyBytes` long.
    @inline(__always) var body: UnsafeRawPointer {
        unsafe UnsafeRawPointer(block.pointer(at: bodyOffset, count: bodyBytes))
    }

    /// The table after the body. Requires `Flag.selects` without `Flag.signed`.
    @inline(__always) var selection: SelectionTable {
        let count = answerCount &- firstRotating
        return unsafe SelectionTable(
            block.slice(at: bodyOffset &+ bodyBytes, count: SelectionTable.size(count: count)), count: count)
    }

    /// Frees an answer that no reader can reach.
    @unsafe func free() { unsafe block.free() }

    /// Call this only before the block is published.
    func setNext(_ next: UInt) { unsafe block.store(next, at: Offset.next) }

    @inline(__always) var next: UInt { unsafe block.load(Offset.next, as: UInt.self) }
    @inline(__always) var zone: Int { unsafe Int(block.load(Offset.zone, as: UInt32.self)) }
    @inline(__always) var zoneStamp: UInt32 { unsafe block.load(Offset.zoneStamp, as: UInt32.self) }
    @inline(__always) var type: UInt16 { unsafe block.load(Offset.type, as: UInt16.self) }
    @inline(__always) var flags: UInt16 { unsafe block.load(Offset.flags, as: UInt16.self) }
    @inline(__always) var rcode: UInt16 { unsafe block.load(Offset.rcode, as: UInt16.self) }
    @inline(__always) var bodyBytes: Int { unsafe Int(block.load(Offset.bodyLength, as: UInt16.self)) }
    @inline(__always) var answerCount: Int { unsafe Int(block.load(Offset.answerCount, as: UInt16.self)) }
    @inline(__always) var authorityCount: Int { unsafe Int(block.load(Offset.authorityCount, as: UInt16.self)) }
    @inline(__always) var additionalCount: Int { unsafe Int(block.load(Offset.additionalCount, as: UInt16.self)) }
    @inline(__always) var bodyOffset: Int { unsafe Int(block.load(Offset.bodyStart, as: UInt16.self)) }
    /// The lease slot shared by all records, unless `Flag.ownLeases` is set.
    @inline(__always) var deadlineSlot: UInt32 { unsafe block.load(Offset.deadlineSlot, as: UInt32.self) }

    /// Reads a field of the extension, or returns nil if the block has none.
    @inline(__always) private func extensionField<T: BitwiseCopyable>(_ offset: Int, as type: T.Type) -> T? {
        unsafe flags & Flag.extended == 0 ? nil : block.load(bodyOffset &- Self.extensionSize &+ offset, as: type)
    }
    @inline(__always) var viewStamp: UInt64 { extensionField(ExtensionOffset.stamp, as: UInt64.self) ?? 0 }
    /// When a forwarded response was cached, or nil if the TTLs don't count down.
    @inline(__always) var cachedSince: Int64? {
        flags & Flag.forwarded == 0 ? nil : extensionField(ExtensionOffset.stamp, as: Int64.self)
    }
    @inline(__always) var validUntil: Int64 { extensionField(ExtensionOffset.validUntil, as: Int64.self) ?? .max }
    @inline(__always) var ttlCap: UInt32 { extensionField(ExtensionOffset.ttlCap, as: UInt32.self) ?? .max }
    @inline(__always) var firstRotating: Int {
        Int(extensionField(ExtensionOffset.firstRotating, as: UInt16.self) ?? 0)
    }
    @inline(__always) var firstRotatingAdditional: Int {
        Int(extensionField(ExtensionOffset.firstRotatingAdditional, as: UInt16.self) ?? 0)
    }

    @inline(__always) var recordCount: Int { answerCount &+ authorityCount &+ additionalCount }

    /// The offset of a record's entry.
    @inline(__always) private func entry(_ record: Int) -> Int {
        assert(record >= 0 && record < recordCount, "record \(record) of \(recordCount)")
        return Offset.records &+ Self.recordSize &* record
    }
    @inline(__always) func ttlOffset(_ record: Int) -> Int {
        unsafe Int(block.load(entry(record) &+ RecordOffset.ttl, as: UInt16.self))
    }
    @inline(__always) func end(_ record: Int) -> Int {
        unsafe Int(block.load(entry(record) &+ RecordOffset.end, as: UInt16.self))
    }
    /// Returns the body offset of a record. For `recordCount`, returns the end of the last record.
    @inline(__always) func start(_ record: Int) -> Int { record > 0 ? end(record &- 1) : 0 }
    @inline(__always) func deadlineSlot(_ record: Int) -> UInt32 { slot(record, in: slots) }
    /// The offset and stride of the records' lease slots.
    @inline(__always) var slots: (start: Int, step: Int) {
        guard flags & Flag.ownLeases != 0 else { return (Offset.deadlineSlot, 0) }
        return (Offset.records &+ Self.recordSize &* recordCount, Self.slotSize)
    }
    @inline(__always) func slot(_ record: Int, in slots: (start: Int, step: Int)) -> UInt32 {
        unsafe block.load(slots.start &+ slots.step &* record, as: UInt32.self)
    }
    /// Returns a record's TTL in seconds, before it is capped by the lease.
    @inline(__always) func ttl(_ record: Int) -> UInt32 {
        unsafe UInt32(bigEndian: block.load(bodyOffset &+ ttlOffset(record), as: UInt32.self))
    }

    @inline(__always) var variant: ResponseVariant { flags & Flag.dnssec == 0 ? .plain : .dnssec }

    /// Whether the response is of the given variant. Nil matches every variant.
    @inline(__always) func matches(_ variant: ResponseVariant?) -> Bool {
        guard let variant else { return true }
        return variant == self.variant
    }

    /// Whether the response is still valid: it has not expired and, if it is stamped, its dependencies are unchanged.
    ///
    /// - Parameter changes: The view's change count.
    @inline(__always)
    func isCurrent(changes: @autoclosure () -> UInt64, _ scopes: @autoclosure () -> ScopeChanges, now: Int64) -> Bool {
        let flags = flags
        guard flags & Flag.extended != 0 else { return true }
        return validUntil >= now && (flags & Flag.stamped == 0 || viewStamp == changes() || isUnaffected(by: scopes()))
    }

    @inline(never)
    private func isUnaffected(by scopes: ScopeChanges) -> Bool {
        let offset: Int = bodyOffset &- Self.extensionSize &- Self.dependenciesSize
        return unsafe scopes.areUnchanged(block.load(offset, as: SIMD8<UInt16>.self), since: viewStamp)
    }
}

extension AnswerBlock {
    /// The answer at an address taken from a name's list.
    @unsafe @inline(__always)
    init(address: UInt) { unsafe self.init(block: RawBlock(allocatedAt: address)) }
}

import DNSWire

/// A zone's SOA record, encoded for negative responses, with the offsets to patch per query.
/// SAFETY: `make` sizes the block for its body. The `ServedZone` owns the template and outlives all its readers.
@safe
struct NegativeTemplate {
    let block: RawBlock

    /// Byte offsets of the fields, which are `UInt16` except for the body.
    private enum Offset {
        static var apexLength: Int { 0 }
        static var bodyLength: Int { 2 }
        /// Where the body has the serial; 0 if the serial is fixed.
        static var serial: Int { 4 }
        /// Where MNAME and RNAME have a compression pointer to the apex; 0 if they have none.
        static var mnamePointer: Int { 6 }
        static var rnamePointer: Int { 8 }
        /// The SOA record in wire format, with a compression pointer as its owner.
        static var body: Int { 16 }
    }

    /// The offset of the TTL in the body, after the owner, type and class.
    @inline(__always) static var ttlOffset: Int { 6 }

    /// Names are in wire format. A nil `serial` means the current hour in Unix time, as in SkyDNS. `timers` are
    /// the SOA's REFRESH, RETRY, EXPIRE and MINIMUM.
    static func make(
        apex: [UInt8], mname: [UInt8], rname: [UInt8], serial: UInt32?, timers: (UInt32, UInt32, UInt32, UInt32),
        ttl: UInt32
    ) -> NegativeTemplate {
        // The owner (a compression pointer that is patched per query), type SOA (6) and class IN (1).
        var body: [UInt8] = [0xC0, 0, 0, 6, 0, 1]
        func put32(_ value: UInt32) {
            for shift in [24, 16, 8, 0] { body.append(UInt8(truncatingIfNeeded: value >> shift)) }
        }
        put32(ttl)
        // RDLENGTH, which is filled in below.
        body += [0, 0]
        let start = body.count
        var pointers: [Int] = []
        for name in [mname, rname] {
            if TreeName.isSubdomain(name, of: apex) {
                body += name[..<(name.count - apex.count)]
                pointers.append(body.count)
                body += [0xC0, 0]
            } else {
                pointers.append(0)
                body += name
            }
        }
        let serialOffset = body.count
        put32(serial ?? 0)
        put32(timers.0)
        put32(timers.1)
        put32(timers.2)
        put32(timers.3)
        body[start - 2] = UInt8(truncatingIfNeeded: (body.count - start) >> 8)
        body[start - 1] = UInt8(truncatingIfNeeded: body.count - start)
        let template = unsafe NegativeTemplate(block: .allocate(Offset.body + body.count + 32))
        unsafe template.block.store(UInt16(apex.count), at: Offset.apexLength)
        unsafe template.block.store(UInt16(body.count), at: Offset.bodyLength)
        unsafe template.block.store(UInt16(serial == nil ? serialOffset : 0), at: Offset.serial)
        unsafe template.block.store(UInt16(pointers[0]), at: Offset.mnamePointer)
        unsafe template.block.store(UInt16(pointers[1]), at: Offset.rnamePointer)
        unsafe template.block.copy(body, at: Offset.body)
        return template
    }

    @inline(__always) var body: UnsafeRawPointer {
        unsafe UnsafeRawPointer(block.pointer(at: Offset.body, count: bodyLength))
    }
    @inline(__always) var apexLength: Int { unsafe Int(block.load(Offset.apexLength, as: UInt16.self)) }
    @inline(__always) var bodyLength: Int { unsafe Int(block.load(Offset.bodyLength, as: UInt16.self)) }
    @inline(__always) var serialOffset: Int { unsafe Int(block.load(Offset.serial, as: UInt16.self)) }
    @inline(__always) var mnamePointer: Int { unsafe Int(block.load(Offset.mnamePointer, as: UInt16.self)) }
    @inline(__always) var rnamePointer: Int { unsafe Int(block.load(Offset.rnamePointer, as: UInt16.self)) }
}

import DNSWire
import RegistryStore

/// The compact cached response for a name with exactly one registration (`SoleRegistration`). Its header fields up to
/// the flags, and its lease slot, have the same offsets as in all other blocks.
///
/// SAFETY: as for `AnswerBlock`. The accessors of this file apply only to blocks with `Flag.sole`.
extension AnswerBlock {
    private enum SoleOffset {
        /// `UInt16` each, in network byte order: the SRV record's RDLENGTH and the fields before its target.
        static var dataLength: Int { 20 }
        static var priority: Int { 22 }
        static var weight: Int { 24 }
        static var port: Int { 26 }
        /// `UInt32` each.
        static var address: Int { 28 }
        static var ttl: Int { 36 }
    }

    static let soleSize = 40
    /// The size of an SRV record without its target.
    static let serviceSize = 18
    // These are literals because each access to another module's constant costs a call.
    /// The block is stored under type OPT, which no query can have.
    private static var soleType: UInt16 { 41 }
    static var addressType: UInt16 { 1 }
    static var serviceType: UInt16 { 33 }

    static func make(_ sole: SoleRegistration, zone: (number: UInt32, stamp: UInt32)) -> AnswerBlock {
        let block = unsafe RawBlock.allocate(soleSize)
        unsafe block.store(zone.number, at: Offset.zone)
        unsafe block.store(zone.stamp, at: Offset.zoneStamp)
        unsafe block.store(soleType, at: Offset.type)
        unsafe block.store(Flag.sole | Flag.authoritative, at: Offset.flags)
        unsafe block.store(UInt16(6 + sole.nameLength).bigEndian, at: SoleOffset.dataLength)
        unsafe block.store(sole.priority.bigEndian, at: SoleOffset.priority)
        unsafe block.store(sole.weight.bigEndian, at: SoleOffset.weight)
        unsafe block.store(sole.port.bigEndian, at: SoleOffset.port)
        unsafe block.store(sole.address, at: SoleOffset.address)
        unsafe block.store(sole.deadlineSlot, at: Offset.deadlineSlot)
        unsafe block.store(sole.ttl, at: SoleOffset.ttl)
        return unsafe AnswerBlock(block: block)
    }

    /// Whether the block answers queries of this type.
    @inline(__always)
    func isFor(_ type: RRType) -> Bool {
        let storedType = self.type
        return storedType == type.rawValue
            || storedType == Self.soleType && (type.rawValue == Self.addressType || type.rawValue == Self.serviceType)
    }

    /// The SRV record's RDLENGTH, priority, weight and port in wire format.
    @inline(__always) var serviceData: UInt64 { unsafe block.load(SoleOffset.dataLength, as: UInt64.self) }
    @inline(__always) var soleAddress: UInt32 { unsafe block.load(SoleOffset.address, as: UInt32.self) }
    @inline(__always) var soleTTL: UInt32 { unsafe block.load(SoleOffset.ttl, as: UInt32.self) }

    var isSole: Bool { flags & Flag.sole != 0 }

    var sole: SoleRegistration {
        assert(isSole)
        func number(_ offset: Int) -> UInt16 { unsafe UInt16(bigEndian: block.load(offset, as: UInt16.self)) }
        return SoleRegistration(
            address: soleAddress, port: number(SoleOffset.port), priority: number(SoleOffset.priority),
            weight: number(SoleOffset.weight), ttl: soleTTL,
            deadlineSlot: deadlineSlot, nameLength: Int(number(SoleOffset.dataLength)) - 6)
    }
}

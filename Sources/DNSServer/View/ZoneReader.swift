/// What the hot path needs of a `ZoneTable`, as memory that is read without locks or reference counts.
///
/// Layout: 0 number of zones (UInt64), 8 address of the apexes' slots, 16 which lengths apexes have (256 bits), then 32
/// octets a zone: address of its negative
/// template (0: no such zone now), address of its names' slots, stamp (UInt32), whether its names must be looked at,
/// as there are others than its apex, or it makes some up, or its file cannot be read (UInt32), 8 free.
///
/// SAFETY: read inside an epoch that was entered before the address was loaded; the table that owns the memory, and the
/// zones it points to, are released when every such epoch has been left.
@safe
struct ZoneReader {
    let block: RawBlock

    private static let lengthsOffset = 16
    private static let headerSize = 48
    private static let entrySize = 32

    static func make(_ zones: [ServedZone?], _ stamps: [UInt32], _ apexes: FixedNames) -> ZoneReader {
        let reader = ZoneReader(block: .allocate(headerSize + zones.count * entrySize))
        reader.block.store(UInt64(zones.count), at: 0)
        reader.block.store(apexes.slots.address, at: 8)
        for (number, zone) in zones.enumerated() {
            guard let zone else { continue }
            let length = zone.authority.apex.count & 255
            let lengths = reader.block.load(lengthsOffset + length / 8, as: UInt8.self)
            reader.block.store(lengths | 1 << (length % 8), at: lengthsOffset + length / 8)
            let place = headerSize + number * entrySize
            reader.block.store(zone.template.block.address, at: place)
            reader.block.store(zone.names.slots.address, at: place + 8)
            reader.block.store(stamps[number], at: place + 16)
            let saysMore = zone.names.count > 1 || zone.hasCuts || zone.authority.hasOtherNames
            reader.block.store(UInt32(saysMore ? 1 : 0), at: place + 20)
        }
        return reader
    }

    @inline(__always)
    private func place(_ zone: Int) -> Int? {
        guard zone >= 0 && zone < Int(truncatingIfNeeded: block.load(0, as: UInt64.self)) else { return nil }
        return Self.headerSize &+ zone &* Self.entrySize
    }

    /// Whether what was composed with this stamp still holds.
    @inline(__always)
    func isCurrent(zone: Int, stamp: UInt32) -> Bool {
        guard let place = place(zone) else { return false }
        return block.load(place &+ 16, as: UInt32.self) == stamp
    }

    /// The template of a zone's negative answers; nil for a number that no zone has.
    @inline(__always)
    func template(_ zone: Int) -> NegativeTemplate? {
        guard let place = place(zone) else { return nil }
        let address = block.load(place, as: UInt.self)
        return address == 0 ? nil : NegativeTemplate(block: RawBlock(address: address))
    }

    /// Whether there may be an apex of so many octets: of most names above a question nothing more needs to be known.
    @inline(__always)
    func mayHaveApex(ofLength length: Int) -> Bool {
        let lengths = block.load(Self.lengthsOffset &+ (length & 255) &>> 3, as: UInt8.self)
        return lengths &>> UInt8(truncatingIfNeeded: length & 7) & 1 != 0
    }

    /// The slots of all apexes.
    @inline(__always)
    var apexes: RawBlock { RawBlock(address: block.load(8, as: UInt.self)) }

    /// The slots of a zone's names, which `apexes` has told of.
    @inline(__always)
    func names(_ zone: Int) -> RawBlock {
        RawBlock(address: block.load(Self.headerSize &+ zone &* Self.entrySize &+ 8, as: UInt.self))
    }

    /// Whether a zone of `apexes` has names that say more than that the zone is there.
    @inline(__always)
    func hasNames(_ zone: Int) -> Bool {
        block.load(Self.headerSize &+ zone &* Self.entrySize &+ 20, as: UInt32.self) != 0
    }
}

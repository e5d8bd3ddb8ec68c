/// The hot path's view of a `ZoneTable`, as raw memory that is read without locks or reference counting.
///
/// Layout: a header (`Offset`), then one entry per zone (`EntryOffset`).
/// SAFETY: read it only inside an epoch that was entered before its address was loaded. The table that owns the memory,
/// and its zones, are released only after all such epochs have ended.
@safe
struct ZoneReader {
    let block: RawBlock

    private enum Offset {
        /// `UInt32`.
        static var zoneCount: Int { 0 }
        /// `Bool` each.
        static var hasSignedZones: Int { 4 }
        static var forwardsOnlyZones: Int { 5 }
        /// `UInt`: the address of the hash slots of all apexes.
        static var apexes: Int { 8 }
        /// A set of 256 bits: the lengths that apexes have.
        static var apexLengths: Int { 16 }
        /// `HostsReference`, whose first word is 0 if there are no hosts files.
        static var hosts: Int { 48 }
    }

    /// Refers to the hosts files, which the zone table retains.
    @unsafe private struct HostsReference: BitwiseCopyable { unowned(unsafe) let hosts: (any HostsLookup)? }

    private enum EntryOffset {
        /// `UInt`: the address of the zone's `NegativeTemplate`; 0 if no zone has this number.
        static var template: Int { 0 }
        /// `UInt`: the address of the hash slots of the zone's names.
        static var names: Int { 8 }
        /// `UInt32`: the zone's stamp, which changes to invalidate its cached responses. See `ZoneTable`.
        static var stamp: Int { 16 }
        /// `UInt32`: nonzero if the zone has names besides its apex, synthesizes names, or cannot be read.
        static var hasNames: Int { 20 }
        /// `Bool`.
        static var isSigned: Int { 24 }
    }

    private static let headerSize = 64
    private static let entrySize = 32

    static func make(
        _ zones: [ServedZone?], _ stamps: [UInt32], _ apexes: FixedNames, hosts: (any HostsLookup)?,
        forwardsOnlyZones: Bool, isSigned: (ServedZone) -> Bool
    ) -> ZoneReader {
        let reader = unsafe ZoneReader(block: .allocate(headerSize + zones.count * entrySize))
        unsafe reader.block.store(UInt32(zones.count), at: Offset.zoneCount)
        unsafe reader.block.store(apexes.slots.address, at: Offset.apexes)
        if let hosts { unsafe reader.block.store(HostsReference(hosts: hosts), at: Offset.hosts) }
        unsafe reader.block.store(forwardsOnlyZones, at: Offset.forwardsOnlyZones)
        apexes.forEach { apex in
            let length = apex.nameLength & 255
            let lengths = unsafe reader.block.load(Offset.apexLengths + length / 8, as: UInt8.self)
            unsafe reader.block.store(lengths | 1 << (length % 8), at: Offset.apexLengths + length / 8)
        }
        for (number, zone) in zones.enumerated() {
            guard let zone else { continue }
            let position = headerSize + number * entrySize
            unsafe reader.block.store(zone.template.block.address, at: position + EntryOffset.template)
            unsafe reader.block.store(zone.names.slots.address, at: position + EntryOffset.names)
            unsafe reader.block.store(stamps[number], at: position + EntryOffset.stamp)
            let hasNamesBelowApex = zone.names.count > 1 || zone.hasCuts || zone.authority.hasOtherNames
            unsafe reader.block.store(UInt32(hasNamesBelowApex ? 1 : 0), at: position + EntryOffset.hasNames)
            guard isSigned(zone) else { continue }
            unsafe reader.block.store(true, at: position + EntryOffset.isSigned)
            unsafe reader.block.store(true, at: Offset.hasSignedZones)
        }
        return reader
    }

    /// Gives the zones whose SOA the settings change new templates, which the caller owns. Call this before publishing.
    func overrideTemplates(of zones: [ServedZone?], with settings: AuthoritySettings) -> [NegativeTemplate] {
        zones.enumerated().compactMap { number, zone in
            guard let zone, let position = position(number) else { return nil }
            let override: SOAOverride? = settings.soaOverrides[zone.authority.apex]
            guard override != nil || zone.authority.negativeTTL > settings.maxNegativeTTL else { return nil }
            let soa = zone.authority.applying(override)
            let template = NegativeTemplate.make(
                apex: soa.apex, mname: soa.mname, rname: soa.rname, serial: soa.serial, timers: soa.timers,
                ttl: min(soa.negativeTTL, settings.maxNegativeTTL))
            unsafe block.store(template.block.address, at: position + EntryOffset.template)
            return template
        }
    }

    /// Returns the offset of a zone's entry, or nil if the zone number is out of range.
    @inline(__always)
    private func position(_ zone: Int) -> Int? {
        guard unsafe zone >= 0 && zone < Int(truncatingIfNeeded: block.load(Offset.zoneCount, as: UInt32.self)) else {
            return nil
        }
        return Self.headerSize &+ zone &* Self.entrySize
    }

    /// Whether a response with this zone stamp is still valid.
    @inline(__always)
    func isCurrent(zone: Int, stamp: UInt32) -> Bool {
        guard let position = position(zone) else { return false }
        return unsafe block.load(position &+ EntryOffset.stamp, as: UInt32.self) == stamp
    }

    /// Returns a zone's negative response template, or nil if the zone number is unused.
    @inline(__always)
    func template(_ zone: Int) -> NegativeTemplate? {
        guard let position = position(zone) else { return nil }
        let address = unsafe block.load(position &+ EntryOffset.template, as: UInt.self)
        return unsafe address == 0 ? nil : NegativeTemplate(block: RawBlock(allocatedAt: address))
    }

    /// Whether any apex has this length. This rules out most suffixes of a query name without hashing.
    @inline(__always)
    func mayHaveApex(ofLength length: Int) -> Bool {
        let lengths = unsafe block.load(Offset.apexLengths &+ (length & 255) &>> 3, as: UInt8.self)
        return lengths &>> UInt8(truncatingIfNeeded: length & 7) & 1 != 0
    }

    /// The names from hosts files, or nil if there are none.
    @inline(__always)
    var hosts: (any HostsLookup)? { unsafe block.load(Offset.hosts, as: HostsReference.self).hosts }

    @inline(__always)
    var hasHosts: Bool { unsafe block.load(Offset.hosts, as: UInt.self) != 0 }

    @inline(__always)
    var hasSignedZones: Bool { unsafe block.load(Offset.hasSignedZones, as: Bool.self) }

    /// Whether there are no default upstreams.
    var forwardsOnlyZones: Bool { unsafe block.load(Offset.forwardsOnlyZones, as: Bool.self) }

    /// Whether responses from a zone have signatures.
    @inline(__always)
    func isSigned(_ zone: Int) -> Bool {
        guard let position = position(zone) else { return false }
        return unsafe block.load(position &+ EntryOffset.isSigned, as: Bool.self)
    }

    /// The hash slots of all apexes. Some are not zones: see `ZoneTable.forwardZone` and `aboveForwardZone`.
    @inline(__always)
    var apexes: RawBlock { unsafe RawBlock(allocatedAt: block.load(Offset.apexes, as: UInt.self)) }

    /// Returns the hash slots of a zone's names. `zone` must come from `apexes`.
    @inline(__always)
    func names(_ zone: Int) -> RawBlock {
        unsafe RawBlock(
            allocatedAt: block.load(Self.headerSize &+ zone &* Self.entrySize &+ EntryOffset.names, as: UInt.self))
    }

    /// Whether a lookup must search the zone's names, because it has more than a bare apex. `zone` must come from
    /// `apexes`.
    @inline(__always)
    func hasNames(_ zone: Int) -> Bool {
        unsafe block.load(Self.headerSize &+ zone &* Self.entrySize &+ EntryOffset.hasNames, as: UInt32.self) != 0
    }
}

/// The zones of the view, immutable; replaced as a whole when zone files change.
///
/// A zone keeps its number as long as it is served; then the number is free for another one. What was composed from
/// zones carries the number and a stamp, and holds as long as the number still has that stamp. A stamp is never given
/// twice: a zone gets another one when its file has changed, or when a part of it became a zone of its own.
final class ZoneTable: Sendable {
    /// By number.
    let zones: [ServedZone?]
    let reader: ZoneReader
    private let stamps: [UInt32]
    private let apexes: FixedNames
    private let lastStamp: UInt32
    /// The names above the apexes.
    private let enclosers: Set<[UInt8]>

    /// The table that follows `previous` when `served` are the zones: no two with the same apex. The first one has
    /// number 0.
    ///
    /// - Parameter isNew: whether nothing that was composed before holds any more.
    init(_ served: [ServedZone], after previous: ZoneTable?, names: NameTable, anew isNew: Bool = false) {
        var lastStamp = previous?.lastStamp ?? 0
        func nextStamp() -> UInt32 {
            lastStamp = lastStamp == .max ? 1 : lastStamp + 1
            return lastStamp
        }
        var zones: [ServedZone?] = Array(repeating: nil, count: previous?.zones.count ?? 0)
        var stamps: [UInt32] = Array(repeating: 0, count: zones.count)
        var new: [ServedZone] = []
        for zone in served {
            guard let previous, let known = previous.apexes.find(zone.authority.apex, names) else {
                new.append(zone)
                continue
            }
            let number = Int(known.number)
            zones[number] = zone
            let isSame = !isNew && previous.zones[number] === zone
            stamps[number] = isSame ? previous.stamps[number] : nextStamp()
        }
        var free = zones.indices.filter { zones[$0] == nil }[...]
        var changed = (previous?.zones ?? []).enumerated().compactMap { number, zone in
            zones[number] == nil ? zone?.authority.apex : nil
        }
        for zone in new {
            changed.append(zone.authority.apex)
            if let number = free.popFirst() {
                zones[number] = zone
                stamps[number] = nextStamp()
            } else {
                zones.append(zone)
                stamps.append(nextStamp())
            }
        }
        var builder = FixedNames.Builder(table: names, expected: served.count)
        for (number, zone) in zones.enumerated() {
            if let zone { _ = builder.add(zone.authority.apex[...], number: UInt32(truncatingIfNeeded: number)) }
        }
        let apexes = builder.finish()
        // Names that have moved from one zone to another.
        for apex in changed {
            guard let above = TreeName.parent(of: apex), let zone = apexes.closest(to: above, names) else { continue }
            stamps[Int(zone.number)] = nextStamp()
        }
        self.zones = zones
        self.stamps = stamps
        self.apexes = apexes
        self.lastStamp = lastStamp
        enclosers = Self.enclosers(of: served)
        reader = ZoneReader.make(zones, stamps, apexes)
    }

    // SAFETY: the epochs keep a table alive while any reader can see it.
    deinit { unsafe reader.block.free() }

    private static func enclosers(of zones: [ServedZone]) -> Set<[UInt8]> {
        var names: Set<[UInt8]> = []
        for zone in zones {
            var name = zone.authority.apex
            while let up = TreeName.parent(of: name), names.insert(up).inserted { name = up }
        }
        return names
    }

    /// Whether a zone lies below a folded name, which therefore exists.
    func isAboveZone(_ name: [UInt8]) -> Bool { enclosers.contains(name) }

    /// The zone of a folded name: that of the closest apex at or above it.
    func number(of name: [UInt8], _ names: NameTable) -> Int? {
        var start = 0
        while start < name.count {
            if reader.mayHaveApex(ofLength: name.count - start), let apex = apexes.find(Array(name[start...]), names) {
                return Int(apex.number)
            }
            start += 1 + Int(name[start])
        }
        return nil
    }

    /// What an answer composed now carries, of a zone of this table.
    func stamp(_ number: Int) -> UInt32 { stamps[number] }
}

extension FixedNames {
    /// The longest name that is `name` or above it.
    fileprivate func closest(to name: [UInt8], _ names: NameTable) -> NameNode? {
        var rest = name
        while true {
            if let found = find(rest, names) { return found }
            guard let up = TreeName.parent(of: rest) else { return nil }
            rest = up
        }
    }
}

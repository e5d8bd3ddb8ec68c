/// The view's zones. The table is immutable and is replaced as a whole when zone files change.
///
/// A zone keeps its number while it is served, after which the number is reused. A cached response records its zone's
/// number and stamp, and is valid while they match. A zone gets a fresh stamp when its file changes or a child zone is
/// added or removed.
///
/// A forward zone inside one of our zones takes its names away from that zone, just as a child zone does. If
/// the zone delegates those names, it keeps them, so that clients without recursion still get the referral.
package final class ZoneTable: Sendable {
    /// The number that marks the apex of such a forward zone in `ZoneReader.apexes`.
    static var forwardZone: UInt32 { .max }
    /// The number that marks the names between our apex and that of a forward zone. Real zones have lower numbers.
    static var aboveForwardZone: UInt32 { .max - 1 }

    /// The zones by number.
    package let zones: [ServedZone?]
    /// The hosts files, which override the zones, and the blocklists. Nil if there are none.
    package let hosts: (any HostsLookup)?
    /// Nil if the server has no signer.
    package let signing: (any ResponseSigner)?
    package let hasPresignedZones: Bool
    package let authoritySettings: AuthoritySettings
    let reader: ZoneReader
    /// The negative response templates of the zones whose SOA `authoritySettings` changes.
    private let overriddenTemplates: [NegativeTemplate]
    private let stamps: [UInt32]
    private let apexes: FixedNames
    /// The apexes, and the names that mark forward zones.
    private let boundaries: FixedNames
    private let lastStamp: UInt32
    /// The ancestors of all apexes, including those of forward zones.
    private let enclosers: Set<[UInt8]>

    /// Creates the successor of `previous`. The apexes in `served` must be distinct. In the first table, the first zone
    /// gets number 0.
    ///
    /// - Parameter isNew: Whether to invalidate the responses of all zones.
    init(
        _ served: [ServedZone], hosts: (any HostsLookup)? = nil, forwarding: ForwardingRules = ForwardingRules(),
        signing: (any ResponseSigner)? = nil, authority: AuthoritySettings = AuthoritySettings(),
        after previous: ZoneTable?,
        names: NameTable, rebuilding isNew: Bool = false
    ) {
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
        // Adding or removing a zone moves names from or to its parent zone.
        for apex in changed {
            guard let above = TreeName.parent(of: apex), let zone = apexes.closest(to: above, names) else { continue }
            stamps[Int(zone.number)] = nextStamp()
        }
        self.zones = zones
        self.hosts = hosts
        self.signing = signing
        self.stamps = stamps
        self.apexes = apexes
        self.lastStamp = lastStamp
        enclosers = Self.enclosers(of: served.map(\.authority.apex) + forwarding.zones)
        boundaries = Self.boundaries(apexes, zones, forwarding, names)
        reader = ZoneReader.make(
            zones, stamps, boundaries, hosts: hosts, forwardsOnlyZones: forwarding.isLimitedToZones
        ) {
            $0.isPresigned || signing?.signsOnline($0) == true
        }
        hasPresignedZones = served.contains { $0.isPresigned }
        var authority = authority
        // The signature of such a zone's SOA covers its serial.
        for zone in served where zone.isPresigned { authority.soaOverrides[zone.authority.apex] = nil }
        authoritySettings = authority
        overriddenTemplates = reader.overrideTemplates(of: zones, with: authority)
    }

    // SAFETY: the epochs keep a table alive while any reader can see it.
    deinit {
        unsafe reader.block.free()
        for template in overriddenTemplates { unsafe template.block.free() }
    }

    /// Adds the marks of the forward zones that lie inside our zones. If both have the same apex, ours wins.
    private static func boundaries(
        _ apexes: FixedNames, _ zones: [ServedZone?], _ forwarding: ForwardingRules, _ names: NameTable
    ) -> FixedNames {
        let inner = forwarding.zones.filter { apex in
            guard let own = apexes.closest(to: apex, names) else { return false }
            return zones[Int(own.number)]?.cut(above: apex, names)?.isDelegation != true
        }
        guard !inner.isEmpty else { return apexes }
        // The builder ignores a name that it already has.
        var builder = FixedNames.Builder(table: names, expected: apexes.count + 2 * inner.count)
        apexes.forEach { _ = builder.add($0.name[...], number: $0.number) }
        for apex in inner { _ = builder.add(apex[...], number: forwardZone) }
        for name in enclosers(of: Array(inner)) {
            guard let own = apexes.closest(to: name, names),
                own.nameLength >= forwarding.zone(containing: name)?.count ?? 0
            else { continue }
            _ = builder.add(name[...], number: aboveForwardZone)
        }
        return builder.finish()
    }

    /// Returns the ancestors of the apexes.
    static func enclosers(of apexes: [[UInt8]]) -> Set<[UInt8]> {
        var names: Set<[UInt8]> = []
        for var name in apexes {
            while let up = TreeName.parent(of: name), names.insert(up).inserted { name = up }
        }
        return names
    }

    /// Whether a zone lies below a lowercased name, which means that the name exists.
    package func isAboveZone(_ name: [UInt8]) -> Bool { enclosers.contains(name) }

    /// Whether a lowercased name is in one of our zones and has a forward zone below it.
    func isAboveForwardZone(_ name: [UInt8], _ names: NameTable) -> Bool {
        boundaries !== apexes && boundaries.find(name, names)?.number == Self.aboveForwardZone
    }

    /// Returns the number of the closest zone that contains a lowercased name, unless a forward zone is closer.
    package func number(of name: [UInt8], _ names: NameTable) -> Int? {
        var start = 0
        while start < name.count {
            if reader.mayHaveApex(ofLength: name.count - start),
                let apex = boundaries.find(Array(name[start...]), names), apex.number != Self.aboveForwardZone
            {
                return apex.number == Self.forwardZone ? nil : Int(apex.number)
            }
            start += 1 + Int(name[start])
        }
        return nil
    }

    /// Like `number(of:_:)`, but returns the zone.
    package func zone(containing name: [UInt8], _ names: NameTable) -> ServedZone? {
        number(of: name, names).flatMap { zones[$0] }
    }

    /// Whether responses from a zone have signatures.
    package func isSigned(_ number: Int) -> Bool { reader.isSigned(number) }

    /// Returns the current stamp of a zone.
    func stamp(_ number: Int) -> UInt32 { stamps[number] }
}

extension FixedNames {
    /// Returns the longest name in the set that is at or above `name`.
    fileprivate func closest(to name: [UInt8], _ names: NameTable) -> NameNode? {
        var rest = name
        while true {
            if let found = find(rest, names) { return found }
            guard let up = TreeName.parent(of: rest) else { return nil }
            rest = up
        }
    }
}

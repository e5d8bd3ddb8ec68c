import DNSServer
import RegistryStore

/// Collects the names whose records must be recomputed, by zone.
struct AffectedNames {
    private let resolver: Resolver
    /// Whether any zone can hold the PTR records of instances.
    private let hasReverseZones: Bool
    /// By zone number.
    private var names: [NameSet]

    init(resolver: Resolver) {
        self.resolver = resolver
        hasReverseZones = resolver.zones.zones.contains { $0.map { ReverseName.mayEnclose($0.authority.apex) } == true }
        names = Array(repeating: NameSet(), count: resolver.zones.zones.count)
    }

    /// Removes and returns the keys of a zone.
    mutating func takeKeys(ofZone apex: [UInt8]) -> SortedKeys {
        SortedKeys(resolver.zone(of: apex).map { exchange(&names[$0], with: NameSet()) } ?? NameSet())
    }

    /// Adds a name to the zone that contains it, unless no query can match it.
    mutating func add(_ name: [UInt8]) {
        guard Self.isQueryable(name), let number = resolver.zone(of: name) else { return }
        names[number].insert(name)
    }

    /// Adds a name of an inner zone to the zone that delegates it.
    mutating func add(_ name: [UInt8], toZone apex: [UInt8]) {
        if let number = resolver.zone(of: apex) { names[number].insert(name) }
    }

    /// Adds the changed names, and the reverse names of their instances.
    mutating func add(_ log: TreeChangeLog) {
        for name in log.names { add(name) }
        guard hasReverseZones else { return }
        for entry in log.removed { addReverseName(of: entry) }
        let pointsToServices = resolver.configuration.ptrNames == .service
        for name in log.names {
            let entries: [Entry] = resolver.view.readTree { tree in
                guard let index = tree.exactNode(of: name), let node = tree[index].published else { return [] }
                // A service that has become small enough is the new target of all its PTR records.
                guard pointsToServices, tree.memberCount(of: node) <= ReverseNames.maxPointerServiceSize else {
                    return tree[index].leaf.entries
                }
                return tree[index].leaf.entries + (tree.members(below: node)?.elements.map(\.entry) ?? [])
            }
            for entry in entries { addReverseName(of: entry) }
        }
    }

    /// Adds the names that a zone had before, the names in its file, and the registered names below its apex.
    mutating func addAll(of zone: ServedZone, previous: RecordTable) {
        let apex = zone.authority.apex
        guard let number = resolver.zone(of: apex) else { return }
        previous.forEach(withPrefix: []) { name in
            names[number].insert(name.name)
            return true
        }
        zone.names.forEach { names[number].insert($0.name) }
        resolver.view.readTree { tree in
            guard let top = tree.exactNode(of: apex) else { return }
            var next: ViewTree.Index? = top
            while let index = next {
                add(tree.name(of: index), ifInZone: [number])
                next = tree.successor(of: index, below: top)
            }
        }
    }

    /// Adds the names of these zones that `addAll` does not find: derived, dynamic, reserved and unavailable names,
    /// the reverse names of instances, and the names from hosts files.
    mutating func addNamesOutsideSubtrees(of zones: [ServedZone]) {
        let numbers = Set(zones.compactMap { resolver.zone(of: $0.authority.apex) })
        let needsPointers = zones.contains { ReverseName.mayEnclose($0.authority.apex) }
        let entryNames = resolver.view.entryNames
        resolver.view.readTree { tree in
            for name in tree.dynamic.names.keys { add(name, ifInZone: numbers) }
            for name in tree.reserved.listed ?? [] where resolver.node(of: name) == nil { add(name, ifInZone: numbers) }
            for name in tree.unavailableCounts.keys { add(name, ifInZone: numbers) }
            for index in 0..<ViewTree.Index(tree.slotCount) {
                for node in tree.derivedNodes(index) { add(node.name, ifInZone: numbers) }
                guard needsPointers else { continue }
                for entry in tree[index].leaf.entries {
                    if let name = entryNames.reverseName(of: entry) { add(name, ifInZone: numbers) }
                }
            }
        }
        let hosts = resolver.zones.hosts
        hosts?.forEachName { add($0, ifInZone: numbers) }
        guard needsPointers else { return }
        hosts?.forEachPointer { address in
            if let name = ReverseName.make(address.recordData.uncompressed) { add(name, ifInZone: numbers) }
        }
    }

    private mutating func add(_ name: [UInt8], ifInZone numbers: Set<Int>) {
        guard Self.isQueryable(name), let number = resolver.zone(of: name), numbers.contains(number) else { return }
        names[number].insert(name)
    }

    private mutating func addReverseName(of entry: Entry) {
        if let name = resolver.view.entryNames.reverseName(of: entry) { add(name) }
    }

    /// Whether a tree name is a valid lowercased name. No length byte of a valid label is an uppercase letter.
    private static func isQueryable(_ name: [UInt8]) -> Bool {
        var position = 0
        while position < name.count, name[position] <= 63 { position += 1 + Int(name[position]) }
        return position == name.count && name.count <= TreeName.maxBytes && !name.contains { (65...90).contains($0) }
    }
}

extension EntryNames {
    fileprivate func reverseName(of entry: Entry) -> [UInt8]? {
        possibleAddress(of: entry)?.recordData.flatMap { ReverseName.make($0.uncompressed) }
    }
}

extension ReverseName {
    /// Returns the reverse name of an address of 4 or 16 bytes.
    static func make(_ address: [UInt8]) -> [UInt8]? {
        let labels =
            address.count == 4
            ? address.reversed().map { String($0) } + ["in-addr"]
            : address.reversed().flatMap { [String($0 & 15, radix: 16), String($0 >> 4, radix: 16)] } + ["ip6"]
        return TreeName.make(labels: (labels + ["arpa"]).map { Array($0.utf8) })
    }
}

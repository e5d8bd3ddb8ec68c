import RegistryStore

/// The keys that scoped credentials wrote (`ConfinedKey`), and how many of them are below each name. It is empty on a
/// server without such credentials.
struct ConfinedKeys {
    /// The confined keys below a name, without those at it.
    struct Counts: Equatable {
        var all: Int32 = 0
        /// Those for which the name is not a directory of their own scope.
        var foreign: Int32 = 0
    }

    /// `ConfinedKey.levels` by the 64-bit hash of the `EntryKey`, which is seeded for each process.
    fileprivate var levels: [Int: UInt8] = [:]
    fileprivate(set) var counts: [ViewTree.Index: Counts] = [:]
}

/// Keeps a confined key out of the names of other services. Above its own directories, it acts like a tag's entry.
extension ViewTree {
    /// The confined keys of a subtree that a name does not return.
    package enum HiddenKeys: Sendable {
        case none
        /// Those for which the name is not a directory of their own scope.
        case foreign
        /// All below the name.
        case all
        /// Also one at the name itself, which is a `GeneratedName`.
        case allAndOwn
    }

    /// Applies the change of a record, which may arrive before or after its key. Returns whether it is visible.
    mutating func applyConfinement(_ change: Change) -> Bool {
        let current: ConfinedKey? = change.current.flatMap(ConfinedKey.init)
        let tenant: Namespace = change.namespace.with(.registrations)
        guard let key = (current ?? change.previous.flatMap(ConfinedKey.init))?.key,
            let name = entryNames.layout.treeName(ofKey: key, in: tenant), case let id = EntryKey(tenant, key),
            confined.levels[id.hashValue].map(Int.init) != current?.levels
        else { return false }
        let index: Index = exactNode(of: name) ?? Self.none
        let entries: [Entry] =
            index == Self.none ? [] : self[index].leaf.entries.filter { EntryKey($0.namespace, $0.key) == id }
        for entry in entries { countConfined(entry, at: index, by: -1) }
        confined.levels[id.hashValue] = current.map { UInt8(clamping: $0.levels) }
        for entry in entries { countConfined(entry, at: index, by: 1) }
        if !entries.isEmpty { dropAnswers(from: index) }
        return !entries.isEmpty
    }

    /// Updates the counts of the ancestors for an entry that is added at a node or removed from it.
    mutating func countConfined(_ entry: Entry, at index: Index, by change: Int32) {
        guard let levels = confinedLevels(of: entry, at: index) else { return }
        var above: Index = parent(of: index)
        var distance: Int = 1
        while above != Self.none {
            var counts = confined.counts[above] ?? ConfinedKeys.Counts()
            counts.all += change
            if distance > levels { counts.foreign += change }
            confined.counts[above] = counts.all == 0 ? nil : counts
            above = parent(of: above)
            distance += 1
        }
    }

    /// Nil unless the entry is a confined key, at the name that it spells.
    private func confinedLevels(of entry: Entry, at index: Index) -> Int? {
        guard !confined.levels.isEmpty, let levels = confined.levels[EntryKey(entry.namespace, entry.key).hashValue],
            entryNames.layout.treeName(ofKey: entry.key, in: entry.namespace) == name(of: index)
        else { return nil }
        return Int(levels)
    }

    func hidesKey(_ entry: Entry, at index: Index, in scope: Scope) -> Bool {
        guard scope.hiddenKeys != .none, let levels = confinedLevels(of: entry, at: index) else { return false }
        let distance: Int = TreeName.labelCount(name(of: index)) - TreeName.labelCount(name(of: scope.top))
        return scope.hiddenKeys == .allAndOwn || distance > (scope.hiddenKeys == .all ? 0 : levels)
    }

    func hiddenKeyCount(in scope: Scope) -> Int {
        switch scope.hiddenKeys {
        case .none: 0
        case .foreign: Int(confined.counts[scope.top]?.foreign ?? 0)
        case .all: Int(confined.counts[scope.top]?.all ?? 0)
        case .allAndOwn:
            Int(confined.counts[scope.top]?.all ?? 0)
                + self[scope.top].leaf.entries.count { confinedLevels(of: $0, at: scope.top) != nil }
        }
    }

    /// Whether a node or one below it has a confined key.
    func hasConfinedKeys(at index: Index) -> Bool {
        // Such a key is counted at the parent, which saves the other nodes a look at their entries.
        confined.counts[index] != nil
            || confined.counts[parent(of: index)] != nil
                && self[index].leaf.entries.contains { confinedLevels(of: $0, at: index) != nil }
    }

    func isGenerated(_ name: [UInt8]) -> Bool {
        guard let start = entryNames.domains.domainOffset(name) else { return false }
        let labels: [ArraySlice<UInt8>] = TreeName.labels(of: name).filter { $0.startIndex <= start }
        return GeneratedName.matches(labels.map { String(decoding: $0, as: UTF8.self) })
    }

    /// Narrows the scope of a name if it belongs to a service or an instance.
    func hidingConfinedKeys(in scope: Scope) -> Scope {
        guard let counts = confined.counts[scope.top] else { return scope }
        var scope = scope
        let name: [UInt8] = name(of: scope.top)
        guard let start = entryNames.domains.domainOffset(name), start > 0 else { return scope }
        if !self[scope.top].leaf.isEmpty {
            scope.hiddenKeys = .all
        } else if counts.foreign > 0 {
            let isService: Bool = hasInstances(directlyBelow: scope.top)
            if isService || hasReservedLabel(name, domainAt: start) { scope.hiddenKeys = .foreign }
            // A reservation can begin or end without a change in this subtree.
            if !isService { scope.dependsOnOthers = true }
        }
        return scope
    }

    /// Whether a name is `SERVICE` below any tags or directories. Keys in directories reserve no name.
    ///
    /// - Parameter limit: The most children to examine.
    func hasInstances(directlyBelow top: Index, within limit: Int = .max) -> Bool {
        var child: Index = firstChild(of: top)
        for _ in 0..<limit {
            guard child != Self.none, self[child].leaf.isEmpty else { return child != Self.none }
            child = self[child].next
        }
        return false
    }

    /// Whether a label names a service, healthy or not, a Kubernetes namespace, or a service's RFC 2782 name.
    private func hasReservedLabel(_ name: [UInt8], domainAt start: Int) -> Bool {
        let domain = Array(name[start...])
        return TreeName.labels(of: name).dropLast(TreeName.labelCount(domain)).contains { treeLabel in
            let label: [UInt8] = TreeLabel.plain(treeLabel)
            let labels: [[UInt8]] =
                label.count > 1 && label[0] == UInt8(ascii: "_") ? [label, Array(label[1...])] : [label]
            return labels.contains { reserved.covers(TreeName.join([$0], under: domain)) }
        }
    }
}

extension Change {
    /// Whether the entry is stored where the records of confined keys are.
    var isConfinement: Bool {
        guard let entry = current ?? previous, !entry.isAnswered else { return false }
        return entry.key.starts(with: ConfinedKey.recordPrefix) && entry.namespace.kind == .health
    }
}

package import RegistryStore

/// Decides which registrations a name returns with `--subtree-answers false`.
///
/// A key holds one value, so a name with several records needs keys below it. Those keys, and the instances of a
/// service or tag, are the name's own. All other keys belong only to the names that they spell.
extension ViewTree {
    /// Whether the entry at `index` belongs to the name at `top`, which is at or above it.
    package func isOwn(_ entry: Entry, at index: Index, of top: Index) -> Bool {
        if index == top { return true }
        let parent = parent(of: index)
        guard parent == top else {
            // `ID.SERVICE.TAG` belongs to the tag. A Kubernetes namespace works like a tag.
            return self.parent(of: parent) == top && entryNames.role(of: entry, at: name(of: index)) != .own
        }
        // ExternalDNS adds a random label to each key, and removes it again with `targetstrip`.
        if entry.instance != nil || entry.registration?.targetStrip == 1 { return true }
        return TreeName.labels(of: name(of: index)).first.map(Self.isRecordID) ?? false
    }

    /// Whether the children of `index` can have entries that belong to `top`.
    func mayHaveOwn(of top: Index, below index: Index) -> Bool {
        index == top || (parent(of: index) == top && counts(below: index).qualified > 0)
    }

    /// Whether the last segment of a key only distinguishes the records of its parent: `x1`, `x2` and so on, as in the
    /// documentation of SkyDNS and CoreDNS, or Registrator's `HOST:CONTAINER:PORT`.
    private static func isRecordID(_ label: ArraySlice<UInt8>) -> Bool {
        if label.contains(UInt8(ascii: ":")) { return true }
        return label.count > 1 && label.first == UInt8(ascii: "x")
            && label.dropFirst().allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    }
}

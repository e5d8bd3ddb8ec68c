import RegistryStore

/// The instances whose home this node has taken over from its former name.
///
/// A node on a copy of a data directory cannot tell that it was not renamed until its original is alive. It then gives
/// these instances back, because loopback checks work only there.
struct AdoptedChecks {
    /// The version of each instance when it was adopted.
    private var versions: [EntryKey: Version] = [:]

    /// Records an instance that this node is about to adopt, or returns the write that gives it back.
    mutating func examine(_ entry: Entry?, at key: EntryKey, view: MembershipView) -> Intent? {
        guard let entry, var health = entry.health, !health.checks.isEmpty else {
            if !versions.isEmpty { versions[key] = nil }
            return nil
        }
        let home: String = health.home ?? health.node
        if view.state(of: home) == .formerSelf { versions[key] = entry.version }
        guard let original = view.original, view.state(of: original) == .alive, let adopted = versions[key] else {
            return nil
        }
        guard home == view.localNode, entry.version.isSameClientWrite(as: adopted) else {
            versions[key] = nil
            return nil
        }
        health.move(to: original, isHome: true)
        return entry.amend(to: health)
    }
}

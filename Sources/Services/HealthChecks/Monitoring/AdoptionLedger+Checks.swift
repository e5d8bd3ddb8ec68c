import RegistryStore

/// A node on a copy of a data directory cannot tell that it was not renamed until its original is alive. It then gives
/// back the instances whose home it has become, because loopback checks work only there.
extension AdoptionLedger {
    /// Records an instance that this node is about to adopt, or returns the write that gives it back.
    func reviewChecks(of entry: Entry?, at key: EntryKey, view: MembershipView) -> Intent? {
        guard formerNode != nil else { return nil }
        guard let entry, var health = entry.health, !health.checks.isEmpty else {
            if row(.checks, at: key) != nil { remove(key) }
            return nil
        }
        let home: String = health.home ?? health.node
        if view.state(of: home) == .formerSelf { record(.checks, of: entry) }
        guard let original = view.original, view.state(of: original) == .alive, let adopted = row(.checks, at: key)
        else { return nil }
        guard home == view.localNode, entry.version.isSameClientWrite(as: adopted.version) else {
            remove(key)
            return nil
        }
        health.move(to: original, isHome: true)
        if health.bridgeHost?.node == view.localNode { health.bridgeHost = nil }
        return entry.amend(to: health)
    }
}

extension Registration {
    /// Returns the registration as a client's put stores it. Resolving the same put over its own result changes
    /// nothing, so a repeated registration is a same-value put.
    ///
    /// - Each check inherits its result from `previous` if the address and the check's target are the same. Otherwise
    ///   it keeps the result that the put gives, or else is pending.
    /// - Results without a definition are kept as given.
    /// - An empty `node` becomes the previous one if the checks are unchanged, unless they have failed there and
    ///   none may be recovering. Otherwise it becomes `localNode`, which is then their home.
    ///
    /// - Parameters:
    ///   - previous: The registration that had this instance ID.
    ///   - drain: The drain that applies, which replaces any in the put.
    ///   - now: The time in Unix milliseconds.
    package func resolvingHealth(
        over previous: Registration?, drain: Drain?, localNode: String, now: Int64
    ) -> Registration {
        let given = instance?.health
        guard given != nil || drain != nil else { return self }
        let old = previous?.instance?.health
        var health = given ?? InstanceHealth()
        health.drain = drain
        let isSameAddress = previous?.host.canonical == host.canonical && previous?.port == port
        let choosesNode: Bool = health.node.isEmpty
        if choosesNode { health.chooseNode(after: isSameAddress ? old : nil, localNode: localNode) }
        health.results = health.resolvedResults(after: isSameAddress ? old : nil, now: now)
        if choosesNode, isSameAddress, let old, old.node != health.node { health.awaitFirstProbes() }
        return health == given ? self : withHealth(health)
    }

    /// Returns whether both are the same apart from check results, the drain and the node that runs the checks.
    func differsOnlyInHealth(from other: Registration?) -> Bool {
        let (own, others) = (instance?.health, other?.instance?.health)
        guard own != nil || others != nil, own?.checks ?? [] == others?.checks ?? [] else { return false }
        return withHealth(nil).hasSameBytes(as: other?.withHealth(nil))
    }
}

extension InstanceHealth {
    fileprivate mutating func chooseNode(after old: InstanceHealth?, localNode: String) {
        // A new local registrant is on this node's machine, so only this node can reach its loopback address.
        let isUnchanged = old?.checks == checks && (localRegistrant == nil || localRegistrant == old?.localRegistrant)
        // A result without output is that of a check that has not run yet.
        let hasFailed = old?.results.contains { !$0.state.isHealthy && !$0.output.isEmpty } == true
        let mayRecover: Bool = old?.results.contains { $0.passes != nil } == true
        let moves = hasFailed && !mayRecover && !checks.isEmpty && localRegistrant == nil
        guard isUnchanged, !moves, let old, !old.node.isEmpty else {
            return move(to: checks.isEmpty && results.isEmpty ? "" : localNode, isHome: true)
        }
        move(to: old.home ?? old.node, isHome: true)
        move(to: old.node, because: old.moveReason)
        (grace, bridgeHost) = (old.grace, old.bridgeHost)
    }

    /// Holds failing checks on their new node until it has probed them. Frequent registrations would otherwise cancel
    /// every probe.
    fileprivate mutating func awaitFirstProbes() {
        for (index, result) in results.enumerated() where !result.state.isHealthy && !result.output.isEmpty {
            if checks.contains(where: { $0.id == result.id && $0.isActive }) {
                results[index].passes = result.passes ?? 0
            }
        }
    }

    fileprivate func resolvedResults(after old: InstanceHealth?, now: Int64) -> [CheckResult] {
        guard !checks.isEmpty else { return results }
        var resolved = checks.map { check in
            old?.result(validFor: check) ?? results.first { $0.id == check.id } ?? .pending(check, since: now)
        }
        resolved += results.filter { result in !checks.contains { $0.id == result.id } }
        guard let old else { return resolved }
        // Registering again does not bring back a failed node, and the inherited results are as old as its failure.
        if old.node == node {
            resolved += old.results.filter { result in
                result.type == CheckResult.nodeType
                    && !resolved.contains { $0.id == result.id && $0.type == result.type }
            }
        }
        // A different order alone must not make the put unequal.
        return resolved.count == old.results.count && resolved.allSatisfy(old.results.contains) ? old.results : resolved
    }

    private func result(validFor check: HealthCheck) -> CheckResult? {
        guard checks.contains(where: { $0.id == check.id && $0.hasSameTarget(as: check) }) else { return nil }
        return results.first { $0.id == check.id && $0.type != CheckResult.nodeType }
    }
}

extension StoreCore {
    /// Resolves the health of a client's put against the stored instance and the drain records.
    ///
    /// - Parameters:
    ///   - previous: The entry at the put's key, if any.
    ///   - earlier: The preceding changes of the batch, which may have deleted the instance under another key.
    func resolvingHealth(
        of registration: Registration, over previous: Entry?, in namespace: Namespace, after earlier: [Change] = [],
        now: Moment
    ) -> Registration {
        guard let instance = registration.instance else { return registration }
        let drain = drains.drain(id: instance.id, service: instance.service, host: registration.host, in: namespace)
        guard drain != nil || instance.hasHealth else { return registration }
        var holder = previous?.claims(instance.id) == true ? previous : entry(namespace, id: instance.id)
        if holder == nil, let last = earlier.last, last.current == nil, last.namespace == namespace,
            last.previous?.claims(instance.id) == true
        {
            holder = last.previous
        }
        return registration.resolvingHealth(
            over: holder?.storedValue == nil ? holder?.registration : nil, drain: drain, localNode: leases.node,
            now: now.unix)
    }
}

import APISupport
import DNSWire
import FeatureAPI
import HTTPServer
import HealthChecks
import RegistryStore

/// Writes the entries of a file to one namespace as ordinary writes, which replicate with new versions.
///
/// This file has the validation that imports and restores share.
struct NamespaceWriter: Sendable {
    static let failure: APIError = APIError(.badRequest, "Failed to import the entry", detail: "")

    let api: BackupAPI
    let tenant: Namespace
    /// Whether the client connected from this machine.
    let isLocalClient: Bool
    var isDryRun: Bool = false
    /// Whether a restore is an `OperatorRestore`.
    var isOperator: Bool = false
    /// The service that a restore is limited to.
    var service: String?
    /// Whether a restore leaves the keys of an etcd store alone that are outside the SkyDNS prefix.
    var skipsSharedKeys: Bool = false

    var registry: Registry { api.registry }
    private var health: HealthService { api.health }

    /// Explains `RestoredInstance.requiresNode`.
    ///
    /// - Parameter command: `restore`, `import` or `apply`.
    static func reason(requiring node: String?, command: String) -> String {
        let name = node.map { "node \($0.prefix(256))" } ?? "the instance's node"
        return "only \(name) may run its check of a local address; run the \(command) on that node through its "
            + "loopback address"
    }

    /// Returns the section of the API that registered an instance. Throws if this build cannot validate the instance.
    func section(of instance: InstanceAttributes) throws(APIError) -> (any BackupSection)? {
        guard let owner = StoredAPI.owner(ofOrigin: instance.origin) else { return nil }
        // Only the API knows which of its fields are further names of a service, which a token's scope must cover.
        if ScopedAccess.current != nil, !registry.limits.apis.contains(where: { $0.origin == owner.origin }) {
            throw .notInThisBuild(owner)
        }
        return try api.section(of: owner)
    }

    /// Returns the section of the API that a key belongs to. Throws if its line has a field that does not apply to it.
    func section(of key: SavedEntry.Key) throws(APIError) -> (any BackupSection)? {
        guard key.scopedLevels == nil || key.key.starts(with: registry.layout.prefixBytes) else {
            let prefix = String(decoding: registry.layout.prefixBytes, as: UTF8.self)
            throw Self.failure.with(detail: "scoped_levels: expected a key below \(prefix)")
        }
        if let section = try api.section(of: .owner(ofKey: key.key)) { return section }
        guard key.consul == nil else { throw Self.failure.with(detail: "consul: expected a key below /consul/kv/") }
        return nil
    }

    /// Adds the checks of a file's entry to its registration. Their targets are validated like those of a registration.
    ///
    /// A file cannot authorize a probe of loopback. Such a check needs a local client of the node that the entry names,
    /// unless the instance already has the same checks at the same address.
    func admit(_ entry: SavedEntry, as registration: Registration) throws(APIError) -> RestoredInstance {
        try admit(entry.checks, runBy: entry.checkNode, home: entry.checkHome, as: registration)
    }

    func admit(_ checks: [HealthCheck], runBy checkNode: String?, home: String?, as registration: Registration)
        throws(APIError)
        -> RestoredInstance
    {
        guard !checks.isEmpty, let instance = registration.instance else { return .write(registration) }
        if let owner = StoredAPI.owner(ofOrigin: instance.origin), owner.recordKind != nil {
            throw Self.failure.with(
                detail: "checks: expected none, because a \(owner.name) service has its checks in details")
        }
        let probesLoopback = registration.hasLoopbackTarget(among: checks)
        // An older file names no node, but the instance's address may identify one.
        let node =
            checkNode
            ?? (probesLoopback ? api.sections.values.compactMap { $0.otherNode(at: registration.host) }.first : nil)
        let isHere = node.map(isThisNode) ?? true
        let stored: InstanceHealth? = registry.entry(namespace: tenant, id: instance.id).flatMap { current in
            let isSame: Bool =
                current.storedValue == nil && current.health?.checks == checks
                && current.host == registration.host.canonical && current.registration?.port == registration.port
            return isSame ? current.health : nil
        }
        if let stored, stored.localRegistrant != nil || probesLoopback {
            // A local client can bring the checks back to their node. Without a name, it can replace a failed node.
            let hasFailed = stored.results.contains { $0.type == CheckResult.nodeType }
            let moves = hasFailed || checkNode != nil && stored.node != health.membership.localNode
            if !(moves && isLocalClient && isHere) { return .write(registration.withHealth(stored)) }
        }
        guard isHere else { return .requiresNode(node) }
        do throws(RegistryError) {
            var admitted = try health.admit(checks, for: registration, in: tenant, isLocalClient: isLocalClient)
            // Unlike a registration, a file does not show that this node can reach the instance, so the home stays.
            // A bridge check returns to the home that the file names, because no other node can run it.
            if let home, isThisNode(home), admitted.instance?.health?.node.isEmpty == true,
                health.probesContainerBridge(checks, of: admitted)
            {
                admitted = admitted.withHealth(InstanceHealth(checks: checks, node: health.membership.localNode))
            } else if let stored, stored.localRegistrant == nil, admitted.instance?.health?.node.isEmpty == true {
                admitted = admitted.withHealth(stored)
            } else if let home, !isThisNode(home), admitted.instance?.health?.node.isEmpty == true {
                return place(checks, of: admitted, at: home)
            }
            let warning = "the file does not name the node of its loopback check, so this node runs it"
            return .write(admitted, warning: probesLoopback && node == nil ? warning : nil)
        } catch {
            if !isLocalClient, (try? health.admit(checks, for: registration, in: tenant, isLocalClient: true)) != nil {
                return .requiresNode(node)
            }
            throw APIError(error, failing: Self.failure.message)
        }
    }

    /// Returns movable checks to their home. This node replaces one that it has never seen, which may be the same
    /// machine under an earlier name.
    private func place(_ checks: [HealthCheck], of admitted: Registration, at home: String) -> RestoredInstance {
        let atHome: Registration = admitted.withHealth(InstanceHealth(checks: checks, node: home))
        let isOnBridge: Bool = health.probesContainerBridge(checks, of: admitted)
        func warning(_ effect: String) -> String? {
            guard isOnBridge else { return nil }
            return "it was on a container bridge of node \(home.prefix(256)), and \(effect)"
        }
        switch health.membership.view.nodes[home] {
        case .alive?: return .write(atHome)
        case .left? where isOnBridge, .failed?:
            return .write(
                atHome,
                warning: warning("is critical until that node probes it; start it, or register the instance again"))
        default:
            return .write(
                admitted,
                warning: warning("this node probes its own bridge; if that is another machine, restore it there"))
        }
    }

    /// Returns whether the name is this node's, or was before it restarted on its data directory.
    private func isThisNode(_ name: String) -> Bool {
        name == health.membership.localNode
            || name == registry.formerNode && health.membership.state(of: name) == .formerSelf
    }

    func write(_ record: DrainRecord) async throws(APIError) {
        do throws(RegistryError) {
            let since = record.drain.since > 0 ? record.drain.since : nil
            try await health.storeDrain(
                record.target, reason: record.drain.reason, since: since, owner: record.owner, service: record.service,
                in: tenant)
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
    }

    /// Returns the write that gives a key the `ConfinedKey` record that its line has, if that changes anything. With a
    /// scoped token, its own scope decides instead.
    func confinement(of key: SavedEntry.Key) -> [Intent] {
        guard ScopedAccess.current == nil, key.key.starts(with: registry.layout.prefixBytes) else { return [] }
        let intent: Intent? =
            key.scopedLevels.map { ConfinedKey(key: key.key, levels: $0).put(in: tenant) }
            ?? registry.confinement(ofKey: key.key, in: tenant, writtenWith: nil)
        return intent.map { [$0] } ?? []
    }

    /// Returns the writes of the claims in an instance's line. With a scoped token, its own scope decides instead.
    func claims(in details: InstanceDetails?, of registration: Registration) throws(APIError) -> [Intent] {
        guard let details, let instance = registration.instance else { return [] }
        let intents: [Intent] = try details.claims.map { saved throws(APIError) in
            for rule in api.scopeRules {
                if let intent = rule.record(ofSavedClaim: saved, by: instance, in: tenant) { return intent }
            }
            throw Self.failure.with(
                detail: "claims: expected claims to the instance's VIP addresses, and a server with the Eureka API")
        }
        return ScopedAccess.current == nil ? intents : []
    }

    /// Applies writes separately from their instance, because Redis cannot do both in one batch.
    func write(claims: [Intent]) async throws(APIError) {
        if !claims.isEmpty, !isDryRun { try await api.writer.apply(claims, failing: Self.failure.message) }
    }

    /// Returns the writes of a routing policy. A dry run does not check the limit on their number.
    func put(_ policy: RoutingPolicy, of service: String) throws(APIError) -> [Intent] {
        try policy.put(of: service, in: tenant, registry, limit: isDryRun ? nil : RoutingPolicy.maxPerNamespace)
    }

    /// Returns the write of a dynamic record. Throws if its name has too many records.
    func put(_ record: DynamicRecord) throws(APIError) -> Intent {
        let (namespace, keys) = (tenant.with(.records), DynamicRecord.keyRange(of: record.owner))
        let count = registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper, limit: 1).totalCount
        guard
            isDryRun || count < DynamicRecord.maxPerName || registry.entry(namespace: namespace, key: record.key) != nil
        else {
            throw APIError(
                .forbidden, Self.failure.message,
                detail: "\(record.owner) has reached its limit of \(DynamicRecord.maxPerName) records")
        }
        return record.put(in: tenant)
    }
}

extension Registration {
    /// Returns whether any of the checks would probe a loopback address for this instance.
    func hasLoopbackTarget(among checks: [HealthCheck]) -> Bool {
        checks.contains { ProbeTarget(check: $0, instanceHost: host, instancePort: port).needsLocalRegistrant }
    }
}

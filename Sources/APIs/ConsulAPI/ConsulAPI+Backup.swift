package import HTTPServer
import HealthChecks
package import JSON
package import RegistryStore

/// Consul's state as `regdns backup` reads it and `regdns restore` writes it.
extension ConsulAPI {
    // MARK: Keys

    /// The store's namespace for a tenant's KV values.
    package func kvNamespace(of tenant: Namespace) -> Namespace { keys.namespace(of: tenant) }

    /// The flags and lock index of a KV key in a snapshot, and whether a session holds it.
    package static func attributes(
        ofKV key: [UInt8], in tenant: Namespace, _ snapshot: RegistrySnapshot
    ) -> (stored: JSONValue?, isLocked: Bool) {
        guard let name = KeyValues.name(ofKey: key),
            let entry = snapshot.entry(namespace: tenant.with(.consul), key: KeyValues.attributesKey(of: name))
        else { return (nil, false) }
        let attributes = KeyAttributes(entry)
        return (attributes.stored, attributes.session != nil)
    }

    /// The intents that restore the attributes of a KV key, or remove them if the key is being deleted. A session in
    /// `saved` is ignored. Returns nil if a session holds the key, or if a key to delete has ever been locked: it may
    /// be missing from the backup only because it was locked at that time.
    package func attributeIntents(
        ofKV key: [UInt8], restoring saved: JSONValue?, isDeleting: Bool, in tenant: Namespace
    ) -> [Intent]? {
        guard let name = KeyValues.name(ofKey: key) else { return [] }
        var attributes = keys.attributes(of: name, tenant)
        guard attributes.session == nil, !isDeleting || attributes.lockIndex == 0 && !attributes.wasLocked else {
            return nil
        }
        let saved = KeyAttributes(stored: saved)
        attributes.flags = saved.flags
        // Clients use the lock index as a fencing token, so it never goes back while the key exists.
        attributes.lockIndex = isDeleting ? 0 : max(attributes.lockIndex, saved.lockIndex)
        return attributes.intents(KeyValues.attributesKey(of: name), in: tenant)
    }

    // MARK: Services

    /// A service from a backup, ready to be written.
    package struct RestoredService: Sendable {
        package let registration: Registration
        /// Starts and stops the timers of its TTL checks.
        package let checkIntents: [Intent]
        /// Set if a check that was probed before will not be probed.
        package let warning: String?
        /// The service's node, if it has a loopback check that this client may not restore. It must then be skipped.
        package let requiredNode: String?
    }

    /// Prepares a service from a backup. Checks that still exist keep their current status.
    ///
    /// The file cannot authorize a probe of loopback or of a host name. Such a check is probed only if the same probe
    /// is already authorized, or if the client could register it: on the machine of the service's own node.
    package func restoredService(
        _ saved: Registration, isLocalClient: Bool, in namespace: Namespace
    ) throws(APIError) -> RestoredService {
        guard let instance = saved.instance, var record = ServiceRecord(importing: instance) else {
            throw APIError(.badRequest, "Invalid Consul service", detail: "extra: expected a valid Node, ID and Checks")
        }
        try Check.checkCount(record.checks.count)
        for check in record.checks { try checkTTLIsSupported(check) }
        record.readOwnerStatus(of: instance)
        let savedWeight = record.weight
        let current = changes.record(ofService: record.storeID, in: namespace)?.checks ?? []
        record.checks = record.checks.keepingStatus(of: current)
        record.isNodeCritical = changes.node(record.node, in: namespace)?.checks.status == .critical
        let subject = record.checkSubject
        let isAllowed = mayRestoreLoopbackChecks(of: record, current: current, isLocalClient: isLocalClient)
        let unauthorized = authorizeProbes(
            &record.checks, of: subject, current: current, isLocalClient: isLocalClient, in: namespace)
        let hasNoAgent = lacksAgent(record, in: namespace)

        var base = saved
        if record.weight != savedWeight { base.weight = record.weight }
        let registration = changes.registration(importing: record, from: base, lacksAgent: hasNoAgent, in: namespace)
        let intents = changes.heartbeatIntents(
            record.checks.idsWithNewTTL(comparedTo: current), node: record.node, service: record.storeID, from: current,
            to: record.checks, in: namespace)
        let warning =
            hasNoAgent
            ? "it is critical until node \(record.node) joins and runs its checks; start a node with that name within "
                + "72 hours, or register the service again"
            : unauthorized.map { Self.warning(unauthorized: $0, node: record.node) }
        return RestoredService(
            registration: registration, checkIntents: intents, warning: warning,
            requiredNode: isAllowed ? nil : record.node)
    }

    private static func warning(unauthorized check: String, node: String) -> String {
        "check \"\(check)\" may not probe loopback; if it must, register it again, or run the restore on node \(node) "
            + "through its loopback address"
    }

    /// Returns whether the service, or its node, has checks that only an agent that is not alive can update.
    func lacksAgent(_ record: ServiceRecord, in namespace: Namespace) -> Bool {
        let checks = record.checks + (changes.node(record.node, in: namespace)?.checks ?? [])
        return checks.contains(where: \.isOfAgent) && membership.state(of: record.node) != .alive
    }

    /// Returns whether each check of a loopback address already exists, or the client could register it here.
    func mayRestoreLoopbackChecks(of record: ServiceRecord, current: [Check], isLocalClient: Bool) -> Bool {
        let currentByID = current.byID
        return record.checks.allSatisfy { check in
            guard let target = ProbeDefinition(check)?.target(at: record.effectiveAddress, hasLocalRegistrant: false),
                target.needsLocalRegistrant, currentByID[check.id]?.hasSameProbe(as: check) != true
            else { return true }
            return record.node == agent.node && (isLocalClient || (try? targetPolicy.validate(target)) != nil)
        }
    }

    /// Replaces every claim of a local registrant, and makes the checks critical that no agent can run, such as
    /// scripts. Returns the ID of a check whose claim could not be confirmed.
    @discardableResult
    func authorizeProbes(
        _ checks: inout [Check], of subject: CheckSubject, current: [Check], isLocalClient: Bool,
        in namespace: Namespace
    ) -> String? {
        var unauthorized: String?
        let currentByID = current.byID
        for (index, check) in checks.enumerated()
        where check.isOfAgent && check.ttl == nil && ProbeDefinition(check) == nil {
            checks[index].status = .critical
            checks[index].output = "Not probed: the definition is not a valid HTTP, TCP or gRPC check"
        }
        for (index, saved) in checks.enumerated()
        where saved.needsLocalRegistrant && CheckRegistrants.claimsLocal(saved) {
            var check = saved
            if isLocalClient, subject.node == agent.node {
                changes.registrants.markLocal(&check, of: subject, in: namespace)
            } else if let same = currentByID[check.id], same.hasSameProbe(as: check) {
                check.registrant = same.registrant
            } else {
                check.registrant = CheckRegistrants.remote
            }
            if check.registrant == CheckRegistrants.remote { unauthorized = check.id }
            checks[index] = check
        }
        return unauthorized
    }

    // MARK: Nodes

    /// Writes a node from a backup. Checks that still exist keep their current status.
    ///
    /// A loopback check that the client may not authorize is restored, and becomes critical. Without it, the node's
    /// services would resolve whatever its result.
    ///
    /// - Returns: A warning about such a check.
    package func restoreNode(
        _ value: JSONValue, isDryRun: Bool, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) -> String? {
        guard let saved = NodeRecord(stored: value), !saved.name.isEmpty,
            saved.checks.count == value.member("Checks")?.arrayValue?.count ?? 0
        else { throw APIError(.badRequest, "Invalid Consul node", detail: "expected a name in Node, and valid Checks") }
        var unauthorized: String?
        func restored(over current: NodeRecord?) -> NodeRecord {
            var node = saved
            node.checks = saved.checks.keepingStatus(of: current?.checks ?? [])
            unauthorized = authorizeProbes(
                &node.checks, of: saved.checkSubject, current: current?.checks ?? [], isLocalClient: isLocalClient,
                in: namespace)
            return node
        }
        let known = changes.node(saved.name, in: namespace)
        if isDryRun {
            _ = restored(over: known)
        } else {
            let started = saved.checks.idsWithNewTTL(comparedTo: known?.checks ?? [])
            try await changes.change(node: saved.name, in: namespace, cause: .request, heartbeats: started) {
                restored(over: $0)
            }
        }
        return unauthorized.map { Self.warning(unauthorized: $0, node: saved.name) }
    }

    /// Deletes a node's record and checks. Unlike a catalog deregistration, this keeps the services on the node.
    package func pruneNode(_ name: String, in namespace: Namespace) async throws(APIError) {
        // Lookups ignore case, so this may find a node that the restore has just written under another spelling.
        guard let node = changes.node(name, in: namespace), node.name == name else { return }
        if !node.checks.isEmpty {
            // Otherwise a critical node check would keep the remaining services unhealthy.
            try await changes.change(node: name, in: namespace, cause: .request) { _ in
                NodeRecord(name: node.name, address: node.address)
            }
        }
        try await changes.apply([.delete(namespace: namespace.with(.consul), key: NodeRecord.key(of: name))])
    }
}

extension [Check] {
    /// These checks, with the status and output of the current check that has the same ID and probe.
    fileprivate func keepingStatus(of current: [Check]) -> [Check] {
        let currentByID = current.byID
        return map { saved in
            guard let same = currentByID[saved.id], same.hasSameProbe(as: saved) else { return saved }
            var check = saved
            (check.status, check.output) = (same.status, same.output)
            return check
        }
    }

    /// The checks whose TTL timer has to start or stop. A restore is not a heartbeat for the others.
    fileprivate func idsWithNewTTL(comparedTo current: [Check]) -> [String] {
        let currentByID = current.byID
        return filter { $0.ttl != currentByID[$0.id]?.ttl }.map(\.id)
    }
}

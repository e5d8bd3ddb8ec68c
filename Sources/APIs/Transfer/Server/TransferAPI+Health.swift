import APISupport
import ConsulAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import RegistryStore

/// Writes the checks, drains and routing policies of imports and restores.
extension TransferAPI {
    var policies: PoliciesAPI { PoliciesAPI(registry: registry, writer: writer) }

    /// What to do with an instance from a file.
    enum Admission {
        case write(Registration, warning: String? = nil)
        /// Only a client on the machine of this node may write the instance's checks. Nil if the node is not known.
        case requiresNode(String?)

        /// Explains `requiresNode`.
        ///
        /// - Parameter command: `restore` or `import`.
        static func reason(requiring node: String?, command: String) -> String {
            let name = node.map { "node \($0.prefix(256))" } ?? "the instance's node"
            return "only \(name) may run its check of a local address; run the \(command) on that node through its "
                + "loopback address"
        }
    }

    /// Adds the checks of a file's entry to its registration. Their targets are validated like those of a registration.
    ///
    /// A file cannot authorize a probe of loopback. Such a check needs a local client of the node that the entry names,
    /// unless the instance already has the same checks at the same address.
    func admit(
        _ entry: TransferEntry, as registration: Registration, in namespace: Namespace, isLocalClient: Bool
    ) throws(APIError) -> Admission {
        let checks = entry.checks
        guard !checks.isEmpty, let instance = registration.instance else { return .write(registration) }
        guard instance.origin != ConsulAPI.origin else {
            throw Self.failure.with(detail: "checks: expected none, because a Consul service has its checks in details")
        }
        let probesLoopback = registration.hasLoopbackTarget(among: checks)
        // An older file names no node, but the instance's address may identify one.
        let node = entry.checkNode ?? (probesLoopback ? consul.otherMember(at: registration.host) : nil)
        let isHere = node.map(isThisNode) ?? true
        if let current = registry.entry(namespace: namespace, id: instance.id), current.storedValue == nil,
            let stored = current.health, stored.localRegistrant != nil || probesLoopback, stored.checks == checks,
            current.host == registration.host.canonical, current.registration?.port == registration.port
        {
            // A local client can bring the checks back to their node. Without a name, it can replace a failed node.
            let hasFailed = stored.results.contains { $0.type == CheckResult.nodeType }
            let moves = hasFailed || entry.checkNode != nil && stored.node != health.membership.localNode
            if !(moves && isLocalClient && isHere) { return .write(registration.withHealth(stored)) }
        }
        guard isHere else { return .requiresNode(node) }
        do throws(RegistryError) {
            let admitted = try health.admit(checks, for: registration, in: namespace, isLocalClient: isLocalClient)
            let warning = "the file does not name the node of its loopback check, so this node runs it"
            return .write(admitted, warning: probesLoopback && node == nil ? warning : nil)
        } catch {
            if !isLocalClient, (try? health.admit(checks, for: registration, in: namespace, isLocalClient: true)) != nil
            {
                return .requiresNode(node)
            }
            throw APIError(error, failing: Self.failure.message)
        }
    }

    /// Returns whether the name is this node's, or was before it restarted on its data directory.
    private func isThisNode(_ name: String) -> Bool {
        name == health.membership.localNode
            || name == registry.formerNode && health.membership.state(of: name) == .formerSelf
    }

    func write(_ record: DrainRecord, in namespace: Namespace) async throws(APIError) {
        do throws(RegistryError) {
            let since = record.drain.since > 0 ? record.drain.since : nil
            try await health.storeDrain(record.target, reason: record.drain.reason, since: since, in: namespace)
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
    }

    func undrain(_ target: DrainRecord.Target, in namespace: Namespace) async throws(APIError) {
        do throws(RegistryError) {
            try await health.undrain(target, in: namespace)
        } catch {
            throw APIError(error, failing: "Failed to delete the drain")
        }
    }
}

extension Registration {
    /// Returns whether any of the checks would probe a loopback address for this instance.
    func hasLoopbackTarget(among checks: [HealthCheck]) -> Bool {
        checks.contains { ProbeTarget(check: $0, instanceHost: host, instancePort: port).needsLocalRegistrant }
    }
}

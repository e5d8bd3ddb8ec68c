import HTTPServer
import RegistryStore

/// A TTL check that is not critical although its heartbeat entry is gone.
struct MissingHeartbeat: Sendable {
    let heartbeat: CheckHeartbeat
    /// The tenant's registrations namespace.
    let namespace: Namespace

    func isBack(in registry: Registry) -> Bool {
        let key: [UInt8] = CheckHeartbeat.key(node: heartbeat.node, check: heartbeat.check)
        return registry.entry(namespace: namespace.with(.consul), key: key) != nil
    }
}

extension MissingHeartbeat {
    init?(ended entry: Entry) {
        guard let heartbeat = CheckHeartbeat(entry) else { return nil }
        self.init(heartbeat: heartbeat, namespace: entry.namespace.with(.registrations))
    }
}

/// Handles the expiries that this node has not seen, because it was stopped or history was compacted.
extension ConsulChanges {
    /// Scans this agent's checks. While an external store refuses writes, no node can record an expiry, so with such a
    /// store this includes the services of other agents.
    func missingHeartbeats() -> [MissingHeartbeat] {
        var found: [MissingHeartbeat] = []
        func add(_ checks: [Check], node: String, service: String, in namespace: Namespace) {
            for check in checks where check.awaitsHeartbeats {
                let heartbeat = CheckHeartbeat(node: node, check: check.id, service: service)
                let missing = MissingHeartbeat(heartbeat: heartbeat, namespace: namespace)
                if !missing.isBack(in: registry) { found.append(missing) }
            }
        }
        for namespace in registry.namespaces() where namespace.kind == .registrations {
            for entry in registry.instances(namespace: namespace)
            where entry.storedValue == nil && entry.instance?.origin == ServiceRecord.origin {
                guard
                    ServiceRecord.node(of: entry) == agent.node || registry.isMirror && ServiceRecord.isOfAgent(entry),
                    let record = ServiceRecord(entry)
                else { continue }
                add(record.checks, node: record.node, service: record.storeID, in: namespace)
            }
        }
        for namespace in registry.namespaces() where namespace.kind == .consul {
            let tenant: Namespace = namespace.with(.registrations)
            add(node(agent.node, in: tenant)?.checks ?? [], node: agent.node, service: "", in: tenant)
        }
        return found
    }

    /// Returns the check if it still needs its heartbeat entry.
    func check(awaiting missing: MissingHeartbeat) -> Check? {
        guard !missing.isBack(in: registry) else { return nil }
        // The services of a failed agent are critical anyway, and would stay in the backlog for days.
        if missing.heartbeat.node != agent.node,
            record(ofService: missing.heartbeat.service, in: missing.namespace)?.agentFailedSince != nil
        {
            return nil
        }
        let current: Check? = check(missing.heartbeat.check, of: missing.heartbeat.holder, in: missing.namespace)
        return current?.awaitsHeartbeats == true ? current : nil
    }

    /// Recreates the entries of this agent. They expire normally if no heartbeat arrives.
    func restore(_ heartbeats: [MissingHeartbeat]) async throws(APIError) {
        for missing in heartbeats where missing.heartbeat.node == agent.node {
            guard let check = check(awaiting: missing) else { continue }
            try await apply([missing.heartbeat.intent(for: check, in: missing.namespace)])
        }
    }
}

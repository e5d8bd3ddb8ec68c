import HTTPServer
import HealthChecks
import RegistryStore

/// Carries the agent's services on other machines over a restart, with a `RestartRecord`.
extension ConsulAPI {
    /// Writes the record if any service needs it. Call this once the agent's other work has stopped.
    ///
    /// - Parameter localOnes: Returns those of the addresses that belong to this machine.
    func announceRestart(localOnes: (Set<String>) -> Set<String>) async throws(APIError) {
        guard changes.registry.isReplicating || changes.registry.isMirror else { return }
        inventory.refresh()
        let addresses: Set<String> = Set(
            inventory.localRecords.compactMap {
                $0.entry(in: changes.registry).flatMap(ServiceRecord.init(consul:))?.address
            }
        ).subtracting([""])
        let local: Set<String> = localOnes(addresses).union(addresses.intersection([agent.address, agent.node]))
        guard local.count < addresses.count else { return }
        let until: Int64 = changes.clock.unixMilliseconds() + RestartRecord.holdMilliseconds
        try await changes.apply([RestartRecord(node: agent.node, holdsUntil: until, localAddresses: local).intent])
    }

    /// Once the agent is back, gives the clients of its TTL checks a whole TTL to notice, and removes the record.
    func endRestart() async throws(APIError) {
        let registry: Registry = changes.registry
        guard registry.isReplicating ? membership.view.isSettled : changes.writer.hasContent,
            let record = RestartRecord(of: agent.node, in: registry)
        else { return }
        inventory.refresh()
        for key in inventory.localRecords {
            guard let entry = key.entry(in: registry), record.covers(entry) else { continue }
            let checks: [Check] = (key.isNode ? NodeRecord(entry)?.checks : ServiceRecord(consul: entry)?.checks) ?? []
            let intents: [Intent] = changes.heartbeatIntents(
                checks.filter(\.awaitsHeartbeats).map(\.id), node: agent.node, service: entry.instance?.id ?? "",
                from: checks, to: checks, in: key.namespace)
            if !intents.isEmpty { try await changes.apply(intents) }
        }
        try await changes.apply([record.removal])
    }

    /// Returns the intent that restarts the TTL of a check whose client cannot report because its agent is restarting.
    func renewal(of missing: MissingHeartbeat) -> Intent? {
        let (registry, heartbeat) = (changes.registry, missing.heartbeat)
        guard let record = RestartRecord(of: heartbeat.node, in: registry),
            changes.clock.unixMilliseconds() < record.holdsUntil, let check = changes.check(awaiting: missing),
            registry.entry(namespace: missing.namespace, id: heartbeat.service).map(record.covers) != false
        else { return nil }
        return heartbeat.intent(for: check, in: missing.namespace)
    }
}

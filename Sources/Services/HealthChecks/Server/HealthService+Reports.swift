import Basics
package import RegistryStore

/// Accepting the reports of TTL checks.
extension HealthService {
    /// Records a report of a TTL check, which is valid for the check's TTL, and renews the instance's lease. Long
    /// output is truncated.
    ///
    /// If this node runs the instance's checks, the result is stored when the call returns. Otherwise the node that
    /// does stores it as soon as the report has replicated.
    ///
    /// - Throws: `notFound` for an unknown instance, and `invalid` if it has no such TTL check.
    package func report(
        check checkID: String, of instanceID: String, in namespace: Namespace, state: HealthState, output: String
    ) async throws(RegistryError) {
        guard state != .maintenance else {
            throw .invalid(field: "state", value: state.rawValue, expected: "passing, warning or critical")
        }
        let entry = try await instance(instanceID, in: namespace)
        let checks = entry.storedValue == nil ? entry.health?.checks.filter { !$0.isActive } ?? [] : []
        guard let check = checks.first(where: { $0.id == checkID }) else {
            let ids = checks.isEmpty ? "it has none" : checks.map(\.id).joined(separator: ", ")
            throw .invalid(
                field: "check", value: String(checkID.prefix(64)),
                expected: "the ID of one of the instance's TTL checks (\(ids))")
        }
        let output: String = registry.affordable(output: output, in: namespace)
        let report = CheckReport(
            state: state, output: String(decoding: output.utf8.prefix(CheckReport.maxOutputBytes), as: UTF8.self),
            mark: entry.health?.result(of: check).flatMap {
                $0.isPending || registry.isReplicating ? $0.reportMark : nil
            })
        let (records, key) = (namespace.with(.health), CheckReport.key(instance: instanceID, check: checkID))
        let lease = LeaseRequest.own(milliseconds: check.ttl.wholeMilliseconds)
        do throws(RegistryError) {
            // Like a heartbeat, a report does not wait for the disk and is accepted while it is full.
            try await (registry.isMirror ? writer : registry).apply([
                .put(namespace: records, key: key, value: .bytes(report.value), lease: lease)
            ])
        } catch {
            // A full store can still keep the last report valid, which differs at most in its output.
            guard store?.status.stillRenews == true, report.mark == nil,
                registry.entry(namespace: records, key: key).flatMap(CheckReport.init)?.state == state
            else { throw error }
            try await writer.apply([.renew(namespace: records, key: key)])
            return try await renewLease(of: entry, id: instanceID)
        }
        try await amend([entry.key], in: namespace) { [self] entry, health in
            guard health.node == membership.localNode else { return }
            let results = CheckReport.results(
                of: entry, in: registry, detectsExpiry: false, now: clock.unixMilliseconds())
            health.results = health.results.map { stored in
                stored.type == CheckResult.nodeType ? stored : results[stored.id] ?? stored
            }
        }
        try await renewLease(of: entry, id: instanceID)
    }

    private func renewLease(of entry: Entry, id: String) async throws(RegistryError) {
        guard entry.lease != nil, !entry.isFromSource else { return }
        try await writer.renew(namespace: entry.namespace, id: id)
    }

    /// A non-blocking `report` that only restarts the TTL and the lease. Returns false unless the report repeats
    /// both the last one and the check's result.
    ///
    /// In a gossip cluster every report is a write, which must override one that is on its way from another node.
    package func tryRepeatReport(
        check checkID: String, of instanceID: String, in namespace: Namespace, state: HealthState, output: String,
        if isAllowed: (Entry) -> Bool
    ) -> Bool {
        let (records, key) = (namespace.with(.health), CheckReport.key(instance: instanceID, check: checkID))
        let found: (Entry, Entry)? = registry.lookUpForRenewal { store in
            guard !store.isReplicating, let record = store.entry(namespace: records, key: key) else { return nil }
            return store.entry(namespace: namespace, id: instanceID).map { ($0, record) }
        }
        guard let (entry, record) = found, isAllowed(entry), entry.storedValue == nil, !entry.isFromSource,
            let health = entry.health, let check = health.checks.first(where: { $0.id == checkID && !$0.isActive }),
            let result = health.result(of: check), !result.isPending,
            result.reporting(state, output: output, now: result.since) == result,
            record.storedValue == CheckReport(state: state, output: output).value
        else { return false }
        return registry.tryRenew(record, ifLasting: check.ttl.wholeMilliseconds)
            && (entry.lease == nil || registry.tryRenew(entry))
    }
}

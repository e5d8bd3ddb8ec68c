import APISupport
import FeatureAPI
import HTTPServer
import HealthChecks
import RegistryStore

/// Updates `ConsulMembers` from gossip or from the external store.
actor MemberMonitor {
    /// How long the other nodes of an external store need to notice the first record and to write their own.
    private static let discoveryMilliseconds: Int64 = 1_200

    private let members: ConsulMembers
    private let registry: Registry
    private let membership: NodeMembership
    private let cluster: (any ConsulCluster)?
    private let clock: RegistryClock
    private var history = MemberHistory()
    /// The entries that `records` was decoded from.
    private var entries: [Entry] = []
    private var records: [String: MemberRecord] = [:]
    /// The monotonic time at which the list is complete; nil until a client first requests it.
    private var completeAt: Int64?

    init(changes: ConsulChanges, membership: NodeMembership, cluster: (any ConsulCluster)?) {
        members = changes.agent.members
        registry = changes.registry
        clock = changes.clock
        self.membership = membership
        self.cluster = cluster
    }

    /// Updates the list for a client. If it is the first Consul client of an external store, this waits for the other
    /// nodes to announce themselves.
    func updateForClient() async {
        if registry.isMirror {
            let now = clock.monotonicMilliseconds()
            readRecords()
            let deadline = completeAt ?? now + (records.count > 1 ? 0 : Self.discoveryMilliseconds)
            completeAt = deadline
            if deadline > now { try? await Task.sleep(for: .milliseconds(deadline - now)) }
        }
        await ScopedAccess.lifted { await update() }
    }

    func update() async {
        if let cluster {
            // This fails only while the server shuts down.
            guard let listed = try? await cluster.members() else { return }
            if listed.isEmpty { history = MemberHistory() }
            readRecords()
            let local = membership.localNode
            apply(listed.filter { $0.name != local }, gossip: listed.first { $0.name == local }?.gossip)
        } else if registry.isMirror {
            readRecords()
            apply(records.values.compactMap(member(describedBy:)), gossip: nil)
        }
    }

    private func apply(_ observed: [ConsulMember], gossip: ConsulMember.GossipEndpoint?) {
        let view = membership.view
        var others = history.update(observed, records: records, now: clock.monotonicMilliseconds())
        for index in others.indices {
            others[index].locality = NodeLocation(of: others[index].name, in: registry)?.locality
        }
        members.update(
            others: others.filter { $0.status == .alive || view.state(of: $0.name) != .formerSelf },
            gossip: gossip ?? members.local.gossip)
    }

    private func readRecords() {
        let current = MemberRecord.entries(in: registry, limit: MemberHistory.maxMembers)
        guard !current.elementsEqual(entries, by: ===) else { return }
        entries = current
        records = Dictionary(current.compactMap { MemberRecord($0) }.map { ($0.name, $0) }) { first, _ in first }
    }

    /// Returns another node of the external store, or nil while nothing is known about its status.
    private func member(describedBy record: MemberRecord) -> ConsulMember? {
        guard record.name != membership.localNode else { return nil }
        let status: ConsulMember.Status? =
            if PresenceRecord.exists(for: record.name, in: registry) {
                .alive
            } else if membership.state(of: record.name).isGone {
                // The `serfHealth` of a failed member would make its services critical.
                RestartRecord(of: record.name, in: registry) == nil ? .failed : .left
            } else {
                history.status(of: record.name)
            }
        return status.map { ConsulMember(name: record.name, address: record.address, status: $0) }
    }
}

package import FeatureAPI
import HTTPServer
package import Metrics
package import RegistryStore
package import Replication
package import ServerRuntime

/// Exposes replication to the cluster API, the status endpoints and metrics.
package struct ReplicationPart: ReplicationControl, ServerPart {
    package let service: ReplicationService
    package let node: GossipNode
    package let clock: RegistryClock

    package func sync() async throws(ClusterError) -> ClusterSync {
        let digest = service.registry.digest()
        let status = service.status
        var sync = ClusterSync(
            phase: status.phase.rawValue, origin: service.registry.origin, contextHash: digest.summary.context,
            entriesHash: digest.summary.entries,
            origins: digest.origins.map {
                .init(origin: $0.origin, head: $0.head, floor: $0.floor, gaps: $0.missing, hash: $0.hash)
            })
        let unix = clock.unixMilliseconds()
        sync.peers = status.peers.map { name in
            ClusterSync.Peer(
                name: name, agreedUnixMilliseconds: status.agreements[name].map { unix - max(status.now - $0, 0) })
        }
        sync.queues = [(name: "announcements", length: status.queued.count)]
        return sync
    }

    package func verify() async throws(ClusterError) -> ClusterVerification {
        let rows = await service.compare().map { row in
            let verdict: ClusterVerification.Row.Verdict =
                switch row.verdict {
                case .equal: .equal
                case .behind: .behind
                case .diverged: .diverged
                case .silent: .silent
                }
            return ClusterVerification.Row(
                name: row.name, verdict: verdict, contextHash: row.summary?.context, entriesHash: row.summary?.entries)
        }
        let summary = service.registry.summary()
        return ClusterVerification(contextHash: summary.context, entriesHash: summary.entries, members: rows)
    }

    package func preserves() async throws(ClusterError) -> Bool { service.status.preservation != nil }

    package func preserve(_ isOn: Bool) async throws(ClusterError) {
        service.preserve(isOn ? Preservation() : nil, on: node)
    }

    package var statusFields: [StatusField] {
        // A write from a clock that was ahead leaves a lead, during which conflicts are not decided by time.
        let lead: Int64 = service.registry.versionLeadMilliseconds / 1_000
        return service.status.statusFields + (lead > 0 ? [(name: "version_lead", value: "\(lead) s")] : [])
    }

    package var degradations: [Degradation] { service.status.degradations }
    package func metrics() -> [MetricFamily] { service.status.metrics }
}

extension GossipService {
    package var replicationPart: ReplicationPart { ReplicationPart(service: replication, node: node, clock: clock) }
}

extension ReplicationStatus {
    /// Replication problems that do not stop the node from serving.
    package var degradations: [Degradation] {
        var list: [Degradation] = []
        func add(_ why: String) { list.append(.init(what: "replication", why: why)) }
        switch clock {
        case .fine: break
        case .warn(let offset): add("this node's clock is \(Self.text(offset)) its peers")
        case .fence(let fence):
            add("this node's clock is \(Self.text(fence.offsetMilliseconds)) its peers; writes are refused")
        }
        if preserves { add("too many leases expired together; --preservation is keeping their instances registered") }
        if counters.divergences > counters.repairs {
            add("this node's entries differ from those of a peer that has seen the same writes")
        }
        if origins.count * 10 >= origins.limit * 9 {
            add(
                "\(origins.count) server processes have written to the registry recently, and at \(origins.limit) "
                    + "syncs can fail; restart nodes less often, or use --store etcd")
        }
        if let rejoin = lastRejoin, rejoin.mayReviveEntries, now - rejoin.at < Self.dayMilliseconds {
            add(
                "this node had not synced for \(rejoin.isolationMilliseconds / Self.dayMilliseconds) days and kept "
                    + "every entry that no peer is known to have deleted; check for deleted entries that have come back"
            )
        }
        return list
    }

    private static let dayMilliseconds: Int64 = 86_400_000

    /// - Parameter offset: The peers' clocks minus this node's clock, in milliseconds.
    private static func text(_ offset: Int64) -> String {
        "\(Double(offset.magnitude) / 1_000) s \(offset > 0 ? "behind" : "ahead of")"
    }

    package var statusFields: [StatusField] {
        [
            (name: "replication", value: phase.rawValue),
            (name: "preservation", value: preservation == nil ? "off" : preserves ? "keeping leases" : "on"),
        ]
    }
}

import EtcdMessages
import GRPC
import RegistryStore
import Synchronization

/// The state shared by all v3 services: the key space, the node's identity and the compaction revision.
final class V3Context: Sendable {
    let keyspace: Keyspace
    let configuration: EtcdV3Configuration
    let metrics = V3Metrics()
    /// The Raft term in every header: that of a single-member cluster after its first election.
    static let raftTerm: UInt64 = 2
    /// The revision to which clients have compacted. The store's change history (the feed) has its own point: as in
    /// etcd, this revision itself can still be read and watched, so the feed must retain it.
    private let clientCompaction = Atomic<Int64>(0)

    let leaseNumbers: LeaseNumbers

    init(keyspace: Keyspace, configuration: EtcdV3Configuration) {
        self.keyspace = keyspace
        leaseNumbers = LeaseNumbers(of: keyspace.namespace, in: keyspace.registry)
        self.configuration = configuration
        memberID = Keyspace.identifier(of: "member " + keyspace.registry.node)
        headerIDs = WireHeader.ids(clusterID: keyspace.clusterID, memberID: memberID)
    }

    var registry: Registry { keyspace.registry }
    var namespace: Namespace { keyspace.namespace }
    /// This node's member ID.
    let memberID: UInt64
    /// The pre-encoded cluster ID and member ID fields, for `WireHeader`.
    let headerIDs: [UInt8]

    /// Returns a header with the given revision.
    func header(_ revision: Int64) -> EtcdResponseHeader {
        var header = localHeader()
        header.revision = keyspace.index(of: revision)
        return header
    }

    /// Returns a header with the current revision.
    func header() -> EtcdResponseHeader { header(registry.revision) }

    /// Returns a header without a revision, as in etcd's `Cluster` responses.
    func localHeader() -> EtcdResponseHeader {
        var header = EtcdResponseHeader()
        header.clusterID = keyspace.clusterID
        header.memberID = memberID
        header.raftTerm = Self.raftTerm
        return header
    }

    // MARK: Leases

    /// Returns the store's ID for a lease number used by this tenant's clients.
    func leaseID(_ number: Int64) -> LeaseID { leaseNumbers.id(of: number) }

    /// Returns this tenant's keys that are attached to a lease. Empty if the tenant has no such lease.
    func keys(ofLease number: Int64) -> [[UInt8]] {
        registry.keys(of: leaseID(number)).filter { $0.namespace == namespace }.map(\.key)
    }

    /// Returns the number that clients use for a lease, or 0 for no lease.
    func leaseNumber(_ id: LeaseID?) -> Int64 { id.map(leaseNumbers.number(of:)) ?? 0 }

    // MARK: Revisions and compaction

    /// Validates the revision of a historical read. Throws `compacted` if clients have compacted it or this node did
    /// not issue it, or `futureRevision`. The store checks separately whether it still has the history.
    func storeRevision(ofPast number: Int64) throws(GRPCStatus) -> Int64 {
        let revision = try validatedRevision(number)
        if revision < clientCompaction.load(ordering: .relaxed) { throw .compacted }
        return revision
    }

    private func validatedRevision(_ number: Int64) throws(GRPCStatus) -> Int64 {
        switch registry.status(ofRevision: number) {
        case .unknown: throw .compacted
        case .future: throw .futureRevision
        case .known: return number
        }
    }

    /// Returns the oldest revision that a watch can start from, given that the feed has everything after
    /// `feedCompacted`. Revision 0 has no events, so the result is 0 if nothing was compacted.
    func firstWatchable(feedCompacted: Int64) -> Int64 {
        max(clientCompaction.load(ordering: .relaxed), feedCompacted == 0 ? 0 : feedCompacted &+ 1)
    }

    /// Compacts the history before `number`, which itself stays readable. Throws `compacted` or `futureRevision`.
    ///
    /// All tenants share one history, and only the default tenant's compaction discards it. Another tenant's compaction
    /// only hides older revisions from that tenant.
    func compact(through number: Int64) throws(GRPCStatus) {
        let revision = try validatedRevision(number)
        let counts = registry.counts()
        let before = max(clientCompaction.load(ordering: .relaxed), counts.compactedRevision)
        if revision <= before { throw .compacted }
        do throws(RegistryError) {
            if namespace == .default, revision &- 1 > counts.compactedRevision {
                try registry.compact(through: revision &- 1)
            }
        } catch {
            throw GRPCStatus(error)
        }
        clientCompaction.max(revision, ordering: .relaxed)
    }
}

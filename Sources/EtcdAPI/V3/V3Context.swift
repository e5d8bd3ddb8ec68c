import EtcdMessages
import GRPC
import RegistryStore
import Synchronization

/// What all v3 services share: the keys, who this node is, and how far clients have compacted.
final class V3Context: Sendable {
    let keyspace: Keyspace
    let configuration: EtcdV3Configuration
    let metrics = V3Metrics()
    /// The term in every header: a node is a cluster of its own that elected itself once.
    static let raftTerm: UInt64 = 2
    /// The revision of the store up to which clients have compacted. Kept apart from the feed: what a client compacts
    /// to can still be read and watched from, as in etcd, so the feed keeps that revision.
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
    /// The node as the only member of its cluster.
    let memberID: UInt64
    /// What both ids are in headers that are written by hand.
    let headerIDs: [UInt8]

    /// A header with a revision of the store.
    func header(_ revision: Int64) -> EtcdResponseHeader {
        var header = localHeader()
        header.revision = keyspace.index(of: revision)
        return header
    }

    /// A header with the revision of this moment.
    func header() -> EtcdResponseHeader { header(registry.revision) }

    /// A header without a revision, as etcd's answers about the cluster have.
    func localHeader() -> EtcdResponseHeader {
        var header = EtcdResponseHeader()
        header.clusterID = keyspace.clusterID
        header.memberID = memberID
        header.raftTerm = Self.raftTerm
        return header
    }

    // MARK: Leases

    /// The store's ID for the lease that this tenant's clients know by a number.
    func leaseID(_ number: Int64) -> LeaseID { leaseNumbers.id(of: number) }

    /// The keys that are bound to a lease of this tenant; none when it has no such lease.
    func keys(ofLease number: Int64) -> [[UInt8]] {
        registry.keys(of: leaseID(number)).filter { $0.namespace == namespace }.map(\.key)
    }

    /// The number by which clients know a lease; 0 for none.
    func leaseNumber(_ id: LeaseID?) -> Int64 { id.map(leaseNumbers.number(of:)) ?? 0 }

    // MARK: The past

    /// The revision of the store that a client means, for reading the past. Throws `compacted` for what clients have
    /// compacted and for numbers that this process never gave, and `futureRevision`. Whether the history is still
    /// there, the store says.
    func past(_ number: Int64) throws(GRPCStatus) -> Int64 {
        let revision = try known(number)
        if revision < clientCompaction.load(ordering: .relaxed) { throw .compacted }
        return revision
    }

    private func known(_ number: Int64) throws(GRPCStatus) -> Int64 {
        switch registry.meaning(ofRevision: number) {
        case .unknown: throw .compacted
        case .future: throw .futureRevision
        case .known: return number
        }
    }

    /// The first revision of the store that can be watched from, when the feed has everything after `feedCompacted`.
    /// Revision 0 has no events, so that a store which has forgotten nothing can be watched from it.
    func firstWatchable(feedCompacted: Int64) -> Int64 {
        max(clientCompaction.load(ordering: .relaxed), feedCompacted == 0 ? 0 : feedCompacted &+ 1)
    }

    /// Compacts through what a client names, which itself stays readable. Throws `compacted` and `futureRevision`.
    ///
    /// All tenants share one history, which only clients of the default one shorten: another's is compacted for that
    /// tenant alone.
    func compact(through number: Int64) throws(GRPCStatus) {
        let revision = try known(number)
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

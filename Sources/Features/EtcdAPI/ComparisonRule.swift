import RegistryStore

/// Decides which conditional writes a node may evaluate against its own state.
///
/// Clients build locks and elections from conditional writes. A single node evaluates all of them. Nodes in a gossip
/// cluster accept writes independently, so clients on two nodes could both win. There, any condition is allowed on
/// service keys, where the later write simply wins; other keys only allow conditions that cannot elect a winner.
struct ComparisonRule: Hashable, Sendable {
    /// The error for a conditional write that `--etcd-compare local` would allow.
    static let rejectionMessage =
        "regdns: locks and elections need --store etcd; to let each node evaluate this condition against its own "
        + "state, which can produce two winners, use --etcd-compare local"
    /// The error for a recognisable lock or election, which no gossiping node serves.
    static let lockRejectionMessage = "regdns: locks and elections need --store etcd, even with --etcd-compare local"
    static let singleNode = ComparisonRule(serviceKeys: nil, comparesLocally: true)

    /// The keys below the SkyDNS prefix; nil on a single node.
    private let serviceKeys: KeyRange?
    /// Whether conditions on all other keys are evaluated too.
    let comparesLocally: Bool

    private init(serviceKeys: KeyRange?, comparesLocally: Bool) {
        self.serviceKeys = serviceKeys
        self.comparesLocally = comparesLocally
    }

    /// The rule for a node in a gossip cluster.
    init(gossipingWith layout: KeyLayout, comparesLocally: Bool) {
        self.init(serviceKeys: KeyRange(prefix: layout.prefixBytes), comparesLocally: comparesLocally)
    }

    /// Whether a range contains only service keys.
    func covers(_ range: KeyRange) -> Bool { serviceKeys.map { range.common(with: $0) == range } ?? true }

    /// Whether this node may apply a v2 write.
    func allows(_ operation: KeyspaceOperation) -> Bool {
        if comparesLocally { return true }
        switch operation {
        case .set, .delete, .update: return true
        // A refresh leaves the value as it is, so the same comparison succeeds for every client in etcd too.
        case .compareAndSwap(_, let comparison, let write) where write.refresh && comparison.index == 0: return true
        // The lowest of several in-order keys is a lock, too.
        case .append(let path, _), .create(let path, _), .compareAndSwap(let path, _, _),
            .compareAndDelete(let path, _):
            // The trailing slash makes the prefix's own directory count as a service key.
            return serviceKeys.map { $0.contains(path + [UInt8(ascii: "/")]) } ?? true
        }
    }
}

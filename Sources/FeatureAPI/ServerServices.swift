package import APISupport
package import GRPC
package import HTTPServer
package import HealthChecks
package import RegistryStore

// The services that one feature supplies and others use.

/// The data directory.
package protocol LocalStorage: Sendable {
    var directory: String { get }
    /// Whether the directory had no database from an earlier run.
    var isNew: Bool { get }
    /// Whether the database was damaged, so that entries may have been lost.
    var wasDamaged: Bool { get }
    var durability: any RegistryDurability { get }

    /// Returns a writer whose calls complete once the write has been persisted.
    func writer(_ registry: Registry) -> any RegistryWriter
    /// Saves a copy of entries that are about to be discarded, and returns its path.
    func saveDiscarded(_ entries: [DurableEntry]) throws -> String
}

/// Authentication, and the rules that apply to authenticated requests.
package protocol AccessPolicy: EtcdAuthenticator {
    var authenticator: any Authenticator { get }
    var rules: RequestRules { get }

    /// Whether the credentials prove knowledge of a secret, which a web page cannot make up.
    func verifiesSecret(_ credentials: Credentials) -> Deferred<Bool>
}

/// This node's gossip cluster.
package protocol Cluster: Sendable {
    var control: any ClusterControl { get }
    var nodeMembership: NodeMembership { get }
    /// Nil once this node has received the cluster's registry, and otherwise the reason why it has not.
    var notReady: String? { get }
    var hasLeft: Bool { get }
    /// Why this node may be missing the writes of most other nodes, or nil if nothing suggests that.
    var isolationReason: String? { get }
    /// The number that makes this node's revisions and zone serials unique. Final once the cluster feature has started.
    var revisionMarker: UInt8 { get }

    /// Returns the gossip keys in base64, with the primary key first, except those of a passphrase. Nil at shutdown.
    func gossipKeys() async -> [String]?
    /// Records whether a node has been given the gossip keys without having joined yet, so that a rotation names it.
    func expect(member: String, _ isExpected: Bool)
    /// Advertises the HTTP port once the listener is bound.
    func listening(_ http: [String])
    /// Returns the round-trip time to each member in microseconds, by node name.
    func roundTripTimes() async -> [String: Int64]
    /// Advertises this node's encoded zone serials, and returns those of the reachable peers, by process.
    func exchangeZoneSerials(_ serials: String?) -> [String: String]
    /// Advertises whether this node can reach `source`, and returns the candidates for writing its instances.
    func sharers(of source: String, hasSource: Bool) -> [String]
    /// Advertises whether `source` has been loaded once.
    func advertise(source: String, isLoaded: Bool)
    /// Returns the furthest state that any peer has reached in the initial load of `source`.
    func peerLoadState(of source: String) -> SourceLoadState
    /// Responds to the requests that peers send about a topic, such as `history`.
    func serve(_ topic: String, with handler: @escaping @Sendable ([UInt8]) async -> [UInt8])
    /// Returns the other nodes, including those that have failed or left recently.
    func requestPeers() async -> [ClusterPeer]
}

/// How far the other nodes that follow a discovery source are with its first load.
package enum SourceLoadState: Comparable, Sendable {
    /// No other node has listed the source.
    case unread
    /// A node has listed the source, and the registry may hold only part of the list.
    case writing
    case loaded
}

/// A mirror of the keys of an external etcd cluster that start with a slash, and the writer for them.
package typealias ExternalKeys = (registry: Registry, writer: any RegistryWriter)

/// Access to an external etcd cluster on behalf of this node's etcd clients.
package struct ExternalEtcd: Sendable {
    /// Creates a mirror of all the cluster's keys that is not running yet. Of `skipped`, it has only the mapped keys.
    package typealias MakeMirror =
        @Sendable ([MirrorKeyMapping], _ skipped: KeyRange?) -> (registry: Registry, store: any ExternalStore)

    /// The v3 gRPC services, proxied to the cluster.
    package let v3: GRPCRoutes
    /// The key range that holds the data of namespaces other than the default one.
    package let otherTenantsKeys: KeyRange
    /// Nil if clients may not see the keys outside the path prefix.
    package let makeFullMirror: MakeMirror?

    package init(v3: GRPCRoutes, otherTenantsKeys: KeyRange, makeFullMirror: MakeMirror?) {
        self.v3 = v3
        self.otherTenantsKeys = otherTenantsKeys
        self.makeFullMirror = makeFullMirror
    }
}

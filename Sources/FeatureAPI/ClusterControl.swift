package import RegistryStore

/// The cluster operations behind the cluster API. `ClusterNode` implements them on top of gossip.
package protocol ClusterControl: Sendable {
    /// Returns all known members, including this node, sorted by name.
    func members() async throws(ClusterError) -> [ClusterMember]
    /// Contacts the `HOST:PORT` addresses and returns when each has responded or timed out. This also rejoins a node
    /// that has left.
    ///
    /// - Returns: The number of addresses tried, and those that responded.
    func join(_ addresses: [String]) async throws(ClusterError) -> ClusterJoin
    /// Announces that this node is leaving. It keeps serving on its own.
    func leave() async throws(ClusterError)
    /// Removes a dead member.
    func forceLeave(_ name: String) async throws(ClusterError)
    func keys() async throws(ClusterError) -> ClusterKeys
    func changeKeys(_ change: ClusterKeyChange) async throws(ClusterError)
    /// Rotates to the next key derived from the passphrase.
    ///
    /// - Returns: The new key's epoch.
    func rotateKeys() async throws(ClusterError) -> UInt32
    /// Returns this node's replication state and its agreement with each peer.
    func sync() async throws(ClusterError) -> ClusterSync
    /// Requests the state hashes of all members and compares them with this node's.
    func verify() async throws(ClusterError) -> ClusterVerification
    /// Makes this node's data count as the cluster's, although no peer has confirmed that it is complete.
    func declareComplete() async throws(ClusterError)
    /// Returns whether self-preservation is on, which delays lease expiry when too many leases are due together.
    func preserves() async throws(ClusterError) -> Bool
    func preserve(_ isOn: Bool) async throws(ClusterError)
    /// Returns a stream of membership events. A slow reader loses the newest events and should list the members again.
    func events() async throws(ClusterError) -> any AsyncSequence<ClusterEvent, Never> & Sendable
}

/// An error from a cluster operation.
package enum ClusterError: Error, Hashable, Sendable {
    /// This node was started without gossip.
    case off
    /// The node has left the cluster.
    case left
    /// The request conflicts with the current state. The text gives the reason and the remedy.
    case refused(String)
    /// No member has this name.
    case unknownMember(String)
    /// A request field is invalid. `value` is nil if it is a secret.
    case invalid(field: String, value: String?, expected: String)
    /// The operation is temporarily unavailable, for the given reason.
    case unavailable(String)
}

/// A member of the cluster.
package struct ClusterMember: Sendable {
    package enum State: String, Sendable {
        case alive
        case suspect
        case dead
        case left
    }

    package var name: String
    /// The gossip address, as `IP:PORT`.
    package var address: String
    package var state: State
    /// The role that the member advertises, such as `regdns`, or empty.
    package var role = ""
    /// The member's software version, or empty if it advertises none.
    package var version = ""
    /// Whether the member is ready to serve, or nil if it does not advertise that.
    package var isReady: Bool?
    /// The kinds of record whose API the member's build lacks.
    package var unmanagedKinds: [Namespace.Kind] = []
    /// Whether the member's release rejects revoked tokens.
    package var hasRevocations: Bool = false
    /// The round-trip time of the last UDP ping, if any.
    package var roundTripMilliseconds: Double?
    /// When the state last changed.
    package var sinceUnixMilliseconds: Int64
    /// The SWIM incarnation number, which the member increases to refute a suspicion.
    package var incarnation: UInt32
    package var isSelf = false
    /// The tags that the member advertises, sorted by name.
    package var tags: [(name: String, value: String)] = []
    /// Metadata that could not be decoded as tags, in hexadecimal.
    package var opaqueMetadata = ""

    package init(
        name: String, address: String, state: State, sinceUnixMilliseconds: Int64, incarnation: UInt32
    ) {
        self.name = name
        self.address = address
        self.state = state
        self.sinceUnixMilliseconds = sinceUnixMilliseconds
        self.incarnation = incarnation
    }
}

/// The result of a join.
package struct ClusterJoin: Hashable, Sendable {
    /// The number of addresses tried.
    package var dialled: Int
    /// The addresses that responded.
    package var joined: [String]
    /// Whether the node is now in a cluster. False if it had left and no address responded.
    package var isMember: Bool

    package init(dialled: Int, joined: [String], isMember: Bool = true) {
        self.dialled = dialled
        self.joined = joined
        self.isMember = isMember
    }
}

/// A description of the gossip keyring, without key material.
package struct ClusterKeys: Hashable, Sendable {
    package struct Key: Hashable, Sendable {
        package enum Kind: String, Sendable {
            case key
            case passphrase
        }

        package var kind: Kind
        package var fingerprint: String
        package var isPrimary: Bool

        package init(kind: Kind, fingerprint: String, isPrimary: Bool) {
            self.kind = kind
            self.fingerprint = fingerprint
            self.isPrimary = isPrimary
        }
    }

    /// The keys, primary first. Empty if gossip is not encrypted.
    package var keys: [Key]
    /// The epoch of the key derived from the passphrase.
    package var epoch: UInt32
    /// A warning about key changes that a restart would lose, with the remedy. Nil if there are none.
    package var loss: String?
    /// The members that miss a change of the keys, because they failed or left recently, or have not started yet.
    package var absentMembers: [String] = []

    package init(keys: [Key], epoch: UInt32, loss: String? = nil) {
        self.keys = keys
        self.epoch = epoch
        self.loss = loss
    }
}

/// One step of a key rotation.
package enum ClusterKeyChange: Hashable, Sendable {
    case install([UInt8])
    case use([UInt8])
    case remove([UInt8])
}

/// This node's replication state. `contextHash` summarizes the operations that the node has applied, and `entriesHash`
/// the resulting entries.
package struct ClusterSync: Sendable {
    /// What this node has seen of the operations of one origin, which is one regdns process.
    package struct Origin: Hashable, Sendable {
        package var origin: UInt64
        /// The highest applied sequence number.
        package var head: UInt64
        /// Tombstones with sequence numbers up to this may have been discarded.
        package var floor: UInt64
        /// How many operations below the head are missing.
        package var gaps: Int
        package var hash: UInt64

        package init(origin: UInt64, head: UInt64, floor: UInt64, gaps: Int, hash: UInt64) {
            self.origin = origin
            self.head = head
            self.floor = floor
            self.gaps = gaps
            self.hash = hash
        }
    }

    package struct Peer: Hashable, Sendable {
        package var name: String
        /// When the peer was last seen in sync with this node, or nil if never.
        package var agreedUnixMilliseconds: Int64?

        package init(name: String, agreedUnixMilliseconds: Int64?) {
            self.name = name
            self.agreedUnixMilliseconds = agreedUnixMilliseconds
        }
    }

    /// `joining`, `syncing`, `ready`, ….
    package var phase: String
    /// The origin ID of this process.
    package var origin: UInt64
    package var contextHash: UInt64
    package var entriesHash: UInt64
    package var origins: [Origin]
    package var peers: [Peer] = []
    /// The lengths of the replication queues, by name.
    package var queues: [(name: String, length: Int)] = []

    package init(phase: String, origin: UInt64, contextHash: UInt64, entriesHash: UInt64, origins: [Origin]) {
        self.phase = phase
        self.origin = origin
        self.contextHash = contextHash
        self.entriesHash = entriesHash
        self.origins = origins
    }
}

/// The result of comparing every member's state with this node's.
package struct ClusterVerification: Hashable, Sendable {
    package struct Row: Hashable, Sendable {
        package enum Verdict: String, Sendable {
            /// The member's state matches this node's.
            case equal
            /// One of the two nodes lacks operations, which the next sync will deliver.
            case behind
            /// Both nodes have the same operations but different entries, which indicates a bug.
            case diverged
            /// The member did not respond.
            case silent
        }

        package var name: String
        package var verdict: Verdict
        package var contextHash: UInt64?
        package var entriesHash: UInt64?

        package init(name: String, verdict: Verdict, contextHash: UInt64? = nil, entriesHash: UInt64? = nil) {
            self.name = name
            self.verdict = verdict
            self.contextHash = contextHash
            self.entriesHash = entriesHash
        }
    }

    package var contextHash: UInt64
    package var entriesHash: UInt64
    package var members: [Row]

    package init(contextHash: UInt64, entriesHash: UInt64, members: [Row]) {
        self.contextHash = contextHash
        self.entriesHash = entriesHash
        self.members = members
    }
}

/// A change in cluster membership.
package struct ClusterEvent: Sendable {
    /// `joined`, `updated`, `suspected`, `failed`, `left`, `conflict`, ….
    package var name: String
    /// The affected member, or nil if only its name is known.
    package var member: ClusterMember?
    /// The affected member's name.
    package var node: String
    /// Additional information, or empty.
    package var detail: String

    package init(name: String, member: ClusterMember? = nil, node: String, detail: String = "") {
        self.name = name
        self.member = member
        self.node = node
        self.detail = detail
    }
}

/// The `ClusterControl` of a node without gossip. Every operation throws `ClusterError.off`.
package struct NoCluster: ClusterControl {
    package init() {}

    package func members() async throws(ClusterError) -> [ClusterMember] { throw .off }
    package func join(_ addresses: [String]) async throws(ClusterError) -> ClusterJoin { throw .off }
    package func leave() async throws(ClusterError) { throw .off }
    package func forceLeave(_ name: String) async throws(ClusterError) { throw .off }
    package func keys() async throws(ClusterError) -> ClusterKeys { throw .off }
    package func changeKeys(_ change: ClusterKeyChange) async throws(ClusterError) { throw .off }
    package func rotateKeys() async throws(ClusterError) -> UInt32 { throw .off }
    package func sync() async throws(ClusterError) -> ClusterSync { throw .off }
    package func verify() async throws(ClusterError) -> ClusterVerification { throw .off }
    package func declareComplete() async throws(ClusterError) { throw .off }
    package func preserves() async throws(ClusterError) -> Bool { throw .off }
    package func preserve(_ isOn: Bool) async throws(ClusterError) { throw .off }
    package func events() async throws(ClusterError) -> any AsyncSequence<ClusterEvent, Never> & Sendable {
        throw .off
    }
}

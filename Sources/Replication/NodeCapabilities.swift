package import Memberlist
package import RegistryStore

/// What a node can do for its cluster. Leases, checks and sources all choose their nodes by it.
///
/// A node advertises the facts in tags that earlier releases read too, so that both choose the same nodes.
package struct NodeCapabilities: Hashable, Sendable {
    package enum Duty: Hashable, Sendable {
        /// Taking the writes that a node with a skewed clock refuses.
        case acceptWrites
        /// Expiring the leases of an absent node, which requires having all of them.
        case trackLeases
        /// Taking over the checks and drains of an absent node.
        case runChecks
        /// Probing for another node, and writing the reply.
        case confirmFailures
        /// Writing the instances of a source that all nodes follow.
        case writeSource
    }

    package var isReady: Bool = false
    /// Whether the replicated state does not fit in its memory.
    package var isFull: Bool = false
    /// Whether clock skew makes it refuse writes.
    package var isFenced: Bool = false
    /// Whether it cannot write to its data directory. Only the node itself knows that.
    package var hasFailingDisk: Bool = false
    /// Whether it started empty and has never synced with a peer.
    package var hasNeverSynced: Bool = false
    /// The kinds of record whose API its build lacks.
    package var unmanagedKinds: [Namespace.Kind] = []
    /// Whether its release runs the checks in `InstanceHealth`.
    package private(set) var hasChecks: Bool = true
    /// Whether its release confirms other nodes' failures.
    private var hasConfirmations: Bool = true
    /// Whether its release rejects revoked tokens.
    package private(set) var hasRevocations: Bool = true
    /// Whether its release responds to `SyncStreams.request`.
    package private(set) var servesRequests: Bool = true

    /// `1` or `0`.
    package static let readyTag: String = "r"
    private static let fullTag: String = "f"
    private static let neverSyncedTag: String = "n"
    /// 1 for a node that runs checks, and 2 if it also confirms failures, which a fenced node cannot.
    private static let checksTag: String = "h"
    /// One letter for each of `unmanagedKinds`.
    private static let unmanagedTag: String = "u"
    private static let revocationsTag: String = "rv"
    private static let requestsTag: String = "q"

    /// Creates those of a node of this release that is not ready yet.
    package init() {}

    /// Reads those of another member.
    package init(_ member: Member) { self.init(tags: MemberTags.decode(member.meta) ?? [:]) }

    init(tags: [String: String]) {
        let checks: Int? = tags["role"] == "regdns" ? tags[Self.checksTag].flatMap { Int($0) } : nil
        isReady = tags[Self.readyTag] == "1"
        isFull = !isReady && tags[Self.fullTag] != nil
        hasNeverSynced = tags[Self.neverSyncedTag] != nil
        unmanagedKinds = tags[Self.unmanagedTag]?.utf8.compactMap(Namespace.Kind.init(rawValue:)) ?? []
        hasChecks = checks != nil
        hasRevocations = tags[Self.revocationsTag] != nil
        servesRequests = tags[Self.requestsTag] != nil
        // Release 0.2.0 does not say whether it is fenced, and sends 1 because it has no confirmations.
        hasConfirmations = checks ?? 0 >= 2 || hasChecks && tags["v"]?.hasPrefix("0.2.") != true
        isFenced = hasConfirmations && checks == 1
    }

    package var tags: [String: String] {
        var tags: [String: String] = [Self.readyTag: isReady ? "1" : "0", Self.checksTag: isFenced ? "1" : "2"]
        if hasRevocations { tags[Self.revocationsTag] = "1" }
        if servesRequests { tags[Self.requestsTag] = "1" }
        if isFull { tags[Self.fullTag] = "1" }
        if hasNeverSynced { tags[Self.neverSyncedTag] = "1" }
        if !unmanagedKinds.isEmpty {
            tags[Self.unmanagedTag] = String(decoding: unmanagedKinds.map(\.rawValue), as: UTF8.self)
        }
        return tags
    }

    /// Takeovers and results are amendments, which need neither the right time nor a working disk.
    package func can(_ duty: Duty) -> Bool {
        switch duty {
        case .acceptWrites: isReady && !isFenced
        case .trackLeases: !isFull
        case .runChecks: isReady && hasChecks
        case .confirmFailures: isReady && hasConfirmations && !isFenced
        case .writeSource: !isFull && !isFenced && !hasFailingDisk
        }
    }
}

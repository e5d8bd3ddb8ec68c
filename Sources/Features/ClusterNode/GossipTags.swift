import Basics
package import Memberlist
import Replication
import Synchronization

/// The tags that a regdns node advertises in its gossip metadata. Tag names have one or two letters because space is
/// limited.
struct GossipTags: Hashable, Sendable {
    /// The number of hex digits in a shortened fingerprint, which is enough to tell 16 keys apart.
    static let fingerprintDigits = 8

    /// The origin ID of this process's writes.
    var origin: UInt64
    var version: String
    var mark: ClusterMark?
    /// The HTTP port, or nil if it is disabled or not yet bound.
    var adminPort: Int?
    var capabilities = NodeCapabilities()
    /// The shortened fingerprints of the gossip keys, with the primary key first.
    var keys: [String] = []
    /// The key epoch, or nil if there is no passphrase.
    var epoch: UInt32?
    /// Whether this node finds the epoch of a peer that is further ahead than one. Releases up to 0.3.0 do not.
    var searchesEpochs: Bool = false
    /// See `Registry.isNewcomer`.
    var isNewcomer: Bool = false
    /// Whether the node's settings name no other node, so that after a restart its peers have to find it.
    var lacksSeeds: Bool = false
    /// The marker embedded in the revisions and lease IDs that this node gives to etcd clients. It is 0 until chosen.
    var revisionMarker: UInt8 = 0
    /// For each shared source, by short name, whether this node currently has access to it.
    var sources: [String: Bool] = [:]
    /// For the sources whose initial load is tracked: whether this node knows that it is complete.
    var loadedSources: [String: Bool] = [:]
    /// The encoded SOA serials of the zones that this node offers for transfer, at most 108 bytes.
    var zoneSerials: String?

    /// Sets `keys` and `epoch` from a key chain.
    mutating func take(_ chain: KeyChain) {
        keys = chain.sources.map { Self.short(KeyChain.fingerprint(of: $0)) }
        epoch = chain.hasPassphrase ? chain.epoch : nil
    }

    static func short(_ fingerprint: String) -> String { String(fingerprint.prefix(fingerprintDigits)) }

    /// The maximum number of sources in the metadata, which is more than there are kinds of source.
    private static let maxSources = 8

    /// Returns a fixed-length hash of a source name, because names can be long and the metadata size is limited.
    static func short(source: String) -> String {
        let hash = FNV1a(Array(source.utf8)).value
        return HexText.lower((0..<4).map { UInt8(truncatingIfNeeded: hash >> (8 * $0)) })
    }

    /// The tag that marks a node whose revisions follow the cluster-wide sequence. The first release does not send it.
    fileprivate static let commonRevisionsTag = "c"

    /// The encoded metadata: about 105 bytes, plus 9 per key, 10 per source and 14 per transferable zone.
    var meta: [UInt8] {
        var tags = ReplicationTags.tags(origin: origin)
        tags["v"] = version
        tags[ClusterMark.tag] = mark?.text
        tags[Self.commonRevisionsTag] = "1"
        tags.merge(capabilities.tags) { _, new in new }
        if let adminPort { tags["a"] = "\(adminPort)" }
        if let epoch { tags["e"] = "\(epoch)" }
        if epoch != nil, searchesEpochs { tags["es"] = "1" }
        if isNewcomer { tags["nw"] = "1" }
        if lacksSeeds { tags["ns"] = "1" }
        if revisionMarker != 0 { tags["m"] = "\(revisionMarker)" }
        tags["z"] = zoneSerials
        if !keys.isEmpty { tags["k"] = keys.joined(separator: ",") }
        for (tag, flags) in [("s", sources), ("sl", loadedSources)] where !flags.isEmpty {
            let names = flags.sorted { $0.key < $1.key }.prefix(Self.maxSources)
            tags[tag] = names.map { ($0.value ? "+" : "-") + $0.key }.joined(separator: ",")
        }
        return MemberTags.encode(tags)
    }
}

/// This node's current tags, and the tags that it last advertised.
final class LocalTags: Sendable {
    private let state: Mutex<(current: GossipTags, advertised: GossipTags)>

    init(_ tags: GossipTags) { state = Mutex((tags, tags)) }

    var current: GossipTags { state.withLock { $0.current } }

    func change(_ body: (inout GossipTags) -> Void) { state.withLock { body(&$0.current) } }

    /// Returns the current tags and marks them as advertised, or returns nil if they have not changed.
    func takeUpdate() -> GossipTags? {
        state.withLock { state in
            guard state.current != state.advertised else { return nil }
            state.advertised = state.current
            return state.current
        }
    }

    /// Clears the ready flag for a rejoin, and returns the tags to advertise.
    func resetForRejoin() -> GossipTags {
        state.withLock { state in
            state.current.capabilities.isReady = false
            state.advertised = state.current
            return state.current
        }
    }
}

/// The decoded tags of another member.
package struct PeerTags: Sendable {
    /// The tags by name, or nil if the metadata has an unknown format.
    package let tags: [String: String]?

    package init(_ member: Member) { tags = MemberTags.decode(member.meta) }

    package var isRegdns: Bool { tags?["role"] == "regdns" }
    package var isReady: Bool? { tags?[NodeCapabilities.readyTag].map { $0 == "1" } }
    package var version: String { tags?["v"] ?? "" }
    package var epoch: UInt32? { tags?["e"].flatMap { UInt32($0) } }
    var searchesEpochs: Bool { tags?["es"] != nil }
    var isNewcomer: Bool { tags?["nw"] != nil }
    var lacksSeeds: Bool { tags?["ns"] != nil }
    package var revisionMarker: UInt8? { tags?["m"].flatMap { UInt8($0) } }
    var zoneSerials: String? { tags?["z"] }
    /// The origin ID of the peer's process, in hexadecimal.
    var origin: String { tags?["o"] ?? "" }
    /// Whether the peer is an older release that mistakes other nodes' revisions for its own.
    var mistakesRevisions: Bool { isRegdns && revisionMarker == .max && tags?[GossipTags.commonRevisionsTag] == nil }
    /// Returns whether the peer has access to a shared source, or nil if it is not configured with that source.
    func hasSource(_ short: String) -> Bool? { flag(of: short, in: "s") }
    /// Whether the peer knows that the source has been loaded once; nil if it does not report that.
    func hasLoaded(_ short: String) -> Bool? { flag(of: short, in: "sl") }
    /// Looks up a source in a tag whose value is a comma-separated list of `+name` (true) and `-name` (false).
    private func flag(of short: String, in tag: String) -> Bool? {
        let marked = tags?[tag]?.split(separator: ",").first { $0.dropFirst() == short }
        return marked.map { $0.first == "+" }
    }
    /// The shortened fingerprints of the peer's gossip keys, with the primary key first.
    package var keys: [String] { tags?["k"]?.split(separator: ",").map(String.init) ?? [] }
}

extension KeyChain {
    var hasPassphrase: Bool {
        sources.contains { source in
            if case .passphrase = source { true } else { false }
        }
    }
}

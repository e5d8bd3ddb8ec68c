import Basics
import Memberlist
import Replication
import Synchronization

/// What a node of regdns says of itself in its metadata: texts of one or two letters, for there is little room.
struct GossipTags: Hashable, Sendable {
    /// Hexadecimal digits of a fingerprint, as many as tell sixteen keys apart.
    static let fingerprintDigits = 8

    /// Of the registrations that this process makes.
    var origin: UInt64
    var version: String
    /// Nil while HTTP is off, or not yet there.
    var adminPort: Int?
    var isReady = false
    /// Shortened fingerprints of the keys, the one that seals first.
    var keys: [String] = []
    /// Of the passphrase's key; nil without a passphrase.
    var epoch: UInt32?
    /// In the revisions and lease ids that this node gives etcd's clients; 0 before it is chosen.
    var revisionMark: UInt8 = 0
    /// Sources of registrations that nodes share, by their short names, and whether this node has them now.
    var sources: [String: Bool] = [:]
    /// For the sources whose initial load is tracked: whether this node knows that it is complete.
    var loadedSources: [String: Bool] = [:]

    /// The keys of a chain.
    mutating func take(_ chain: KeyChain) {
        keys = chain.sources.map { Self.short(KeyChain.fingerprint(of: $0)) }
        epoch = chain.hasPassphrase ? chain.epoch : nil
    }

    static func short(_ fingerprint: String) -> String { String(fingerprint.prefix(fingerprintDigits)) }

    /// Sources that there is room for: more than there are kinds of them.
    private static let sourcesMax = 8

    /// A source's name has no bound, the metadata have one.
    static func short(source: String) -> String {
        let hash = FNV1a(Array(source.utf8)).value
        return HexText.lower((0..<4).map { UInt8(truncatingIfNeeded: hash >> (8 * $0)) })
    }

    /// By which a node says that its revisions are of the row that all share; the first release has no such tag.
    fileprivate static let commonRevisionsTag = "c"

    /// The metadata; about 85 octets, nine for each key, and ten for each source.
    var meta: [UInt8] {
        var tags = ReplicationTags.tags(origin: origin)
        tags["v"] = version
        tags[Self.commonRevisionsTag] = "1"
        tags[ReplicationTags.readyTag] = isReady ? "1" : "0"
        if let adminPort { tags["a"] = "\(adminPort)" }
        if let epoch { tags["e"] = "\(epoch)" }
        if revisionMark != 0 { tags["m"] = "\(revisionMark)" }
        if !keys.isEmpty { tags["k"] = keys.joined(separator: ",") }
        for (tag, flags) in [("s", sources), ("sl", loadedSources)] where !flags.isEmpty {
            let names = flags.sorted { $0.key < $1.key }.prefix(Self.sourcesMax)
            tags[tag] = names.map { ($0.value ? "+" : "-") + $0.key }.joined(separator: ",")
        }
        return MemberTags.encode(tags)
    }
}

/// What this node says of itself, and what of it the others were told.
final class OwnTags: Sendable {
    private let state: Mutex<(current: GossipTags, told: GossipTags)>

    init(_ tags: GossipTags) { state = Mutex((tags, tags)) }

    var current: GossipTags { state.withLock { $0.current } }

    func change(_ body: (inout GossipTags) -> Void) { state.withLock { body(&$0.current) } }

    /// What is to be told now, and counts as told from now on; nil when the others know it.
    func takeNews() -> GossipTags? {
        state.withLock { state in
            guard state.current != state.told else { return nil }
            state.told = state.current
            return state.current
        }
    }

    /// What a node says when it comes back: that it is not ready yet.
    func beginAnew() -> GossipTags {
        state.withLock { state in
            state.current.isReady = false
            state.told = state.current
            return state.current
        }
    }
}

/// What another member says of itself, as far as we understand it.
struct PeerTags: Sendable {
    /// By name; nil for metadata of another form.
    let tags: [String: String]?

    init(_ member: Member) { tags = MemberTags.decode(member.meta) }

    var isRegdns: Bool { tags?["role"] == "regdns" }
    var isReady: Bool? { tags?[ReplicationTags.readyTag].map { $0 == "1" } }
    var version: String { tags?["v"] ?? "" }
    var epoch: UInt32? { tags?["e"].flatMap { UInt32($0) } }
    var revisionMark: UInt8? { tags?["m"].flatMap { UInt8($0) } }
    /// Whether it takes revisions of other nodes for its own.
    var mistakesRevisions: Bool { isRegdns && revisionMark == .max && tags?[GossipTags.commonRevisionsTag] == nil }
    /// Whether it has a source that nodes share; nil where it does not follow it.
    func hasSource(_ short: String) -> Bool? { flag(of: short, in: "s") }
    /// Whether it knows that the source has been loaded once; nil if it does not report that.
    func hasLoaded(_ short: String) -> Bool? { flag(of: short, in: "sl") }
    private func flag(of short: String, in tag: String) -> Bool? {
        let marked = tags?[tag]?.split(separator: ",").first { $0.dropFirst() == short }
        return marked.map { $0.first == "+" }
    }
    var keys: [String] { tags?["k"]?.split(separator: ",").map(String.init) ?? [] }
}

extension KeyChain {
    var hasPassphrase: Bool {
        sources.contains { source in
            if case .passphrase = source { true } else { false }
        }
    }
}

import Catalogs
import Logging
import Memberlist
import RegistryStore
import Replication

/// What the others are told of this node, and what follows from what they tell: the passphrase's next key.
extension GossipService {
    /// HTTP listens; others are told the port.
    func listening(_ http: [String]) {
        let port = http.first?.split(separator: ":").last.flatMap { Int($0) }
        ownTags.change { $0.adminPort = port }
    }

    /// Tells the others the mark of this node's revisions.
    func tell(_ mark: UInt8) async {
        ownTags.change { $0.revisionMark = mark }
        do {
            try await tellTags()
        } catch {
            logger.error("failed to advertise the etcd revision marker", metadata: ["reason": "\(error)"])
        }
    }

    /// The nodes that have a source now which all of them share; where none has it, those that follow it. Nobody while
    /// this node is alone. The others are told of this one within a second.
    func sharers(of source: String, hasSource: Bool) -> [String] {
        let short = GossipTags.short(source: source)
        ownTags.change { $0.sources[short] = hasSource }
        guard presence.phase == .here, let view else { return [] }
        let others = peers(view).compactMap { peer in
            peer.tags.hasSource(short).map { (name: "\(peer.member.name)", hasSource: $0) }
        }
        let all = others + [(name: "\(node.name)", hasSource: hasSource)]
        let having = all.filter(\.hasSource)
        return (having.isEmpty ? all : having).map(\.name)
    }

    /// Lets the other nodes know, within a second, whether a shared source has been loaded once.
    func advertise(source: String, isLoaded: Bool) {
        ownTags.change { $0.loadedSources[GossipTags.short(source: source)] = isLoaded }
    }

    /// How far the other nodes are with the initial load of a shared source.
    func peerLoadState(of source: String) -> InitialLoad.PeerState {
        guard presence.phase == .here, let view else { return .unread }
        let short = GossipTags.short(source: source)
        let states = peers(view).map { peer -> InitialLoad.PeerState in
            let hasSource = peer.tags.hasSource(short) == true
            // Older releases report only whether they have listed the source.
            if peer.tags.hasLoaded(short) ?? hasSource { return .loaded }
            return hasSource ? .writing : .unread
        }
        return states.max() ?? .unread
    }

    var isReady: Bool { readiness.isReady && notReady == nil }

    /// Brings metadata up to date.
    func tellTags() async throws(GossipNodeError) {
        let chain = try await node.keys()
        ownTags.change { tags in
            tags.take(chain)
            tags.isReady = isReady
        }
        guard presence.phase == .here, let news = ownTags.takeNews() else { return }
        try await node.update(meta: news.meta)
    }

    /// Follows the others, and the date, to a passphrase's next key, and tells what changed here.
    func follow(_ view: GossipView) async throws(GossipNodeError) {
        if view.keys.hasPassphrase, view.keys.epoch < .max {
            let next = view.keys.epoch + 1
            let due = choice.keys.followsDate ? GossipKeys.epoch(atUnix: clock.unixMilliseconds()) : 0
            // One at a time: who is two behind opens nothing of the others and hears of it from nobody.
            if due >= next || peers(view).contains(where: { $0.tags.epoch == next }) {
                try await advance(to: next)
            }
        }
        try await tellTags()
    }

    /// Uses the passphrase's key of this number, keeps it, and tells the others.
    func advance(to epoch: UInt32) async throws(GossipNodeError) {
        try await node.change(.advance(epoch: epoch))
        logger.notice("rotated the passphrase-derived gossip key", metadata: ["epoch": "\(epoch)"])
        do {
            try files?.keep(epoch: epoch)
        } catch {
            logger.error("failed to save the gossip key epoch", metadata: ["epoch": "\(epoch)", "reason": "\(error)"])
        }
        // The date's number is one that others open as long as it is one less.
        if files == nil, epoch > GossipKeys.epoch(atUnix: clock.unixMilliseconds()) &+ 1 {
            logger.warning(
                "the key epoch will be lost on restart; use --data-dir, or restart with --gossip-epoch",
                metadata: ["epoch": "\(epoch)"])
        }
    }
}

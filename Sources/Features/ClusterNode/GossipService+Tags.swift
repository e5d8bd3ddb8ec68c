import DNSServer
package import FeatureAPI
import Logging
import Memberlist
import RegistryStore
import Replication
import ServerRuntime

/// Advertises this node's tags (the key-value pairs in its gossip metadata) and reads those of its peers.
extension GossipService: Cluster {
    package var hasLeft: Bool { phase == .left }

    /// Advertises the HTTP port once the listener is bound.
    package func listening(_ http: [String]) {
        let port = http.first?.split(separator: ":").last.flatMap { Int($0) }
        localTags.change { $0.adminPort = port }
    }

    /// Advertises the marker that identifies this node in etcd revisions (see `RevisionMarker`).
    package func advertise(revisionMarker marker: UInt8) async {
        localTags.change { $0.revisionMarker = marker }
        do {
            try await advertiseTags()
        } catch {
            logger.error("failed to advertise the etcd revision marker", metadata: ["reason": "\(error)"])
        }
    }

    /// Returns the nodes that currently have access to a shared source or, if none has, those that are configured with
    /// it. The result is empty while this node is not in a cluster.
    ///
    /// Also advertises this node's own `hasSource`, which reaches peers within a second.
    package func sharers(of source: String, hasSource: Bool) -> [String] {
        let sourceID = GossipTags.short(source: source)
        // A node without room cannot write the source's entries, so it leaves that to another node.
        let hasSource = hasSource && !replication.lacksRoom
        localTags.change { $0.sources[sourceID] = hasSource }
        guard membership.phase == .joined, let view else { return [] }
        let others = peers(view).compactMap { peer in
            peer.tags.hasSource(sourceID).map { (name: "\(peer.member.name)", hasSource: $0) }
        }
        let all = others + [(name: "\(node.name)", hasSource: hasSource)]
        let withAccess = all.filter(\.hasSource)
        return (withAccess.isEmpty ? all : withAccess).map(\.name)
    }

    /// Lets the other nodes know, within a second, whether a shared source has been loaded once.
    package func advertise(source: String, isLoaded: Bool) {
        localTags.change { $0.loadedSources[GossipTags.short(source: source)] = isLoaded }
    }

    /// Returns the furthest state that any peer has reached in the initial load of a shared source.
    package func peerLoadState(of source: String) -> SourceLoadState {
        guard membership.phase == .joined, let view else { return .unread }
        let sourceID = GossipTags.short(source: source)
        let states = peers(view).map { peer -> SourceLoadState in
            let hasSource = peer.tags.hasSource(sourceID) == true
            // Older releases report only whether they have listed the source.
            if peer.tags.hasLoaded(sourceID) ?? hasSource { return .loaded }
            return hasSource ? .writing : .unread
        }
        return states.max() ?? .unread
    }

    package var isReady: Bool { readiness.isReady && notReady == nil }

    /// Refreshes this node's tags and gossips them if they have changed.
    func advertiseTags() async throws(GossipNodeError) {
        let chain = try await node.keys()
        // Accept the cookies of a new key before peers learn that it is installed and start to use it.
        protection.use(clusterSecrets: chain.cookieSecrets)
        localTags.change { tags in
            tags.take(chain)
            tags.isReady = isReady
            tags.isFull = replication.lacksRoom
            tags.isFenced = replication.registry.isFenced
            tags.hasNeverSynced = completeness.has(.neverSynced)
        }
        guard membership.phase == .joined, let update = localTags.takeUpdate() else { return }
        try await node.update(meta: update.meta)
    }
}

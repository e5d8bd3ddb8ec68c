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
        // Earlier releases choose the writer by this tag alone, so an unfit node withdraws through it.
        let hasSource = hasSource && capabilities.can(.writeSource)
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

    /// What this node can do at the moment.
    private var capabilities: NodeCapabilities {
        var capabilities: NodeCapabilities = localTags.current.capabilities
        capabilities.isReady = isReady
        capabilities.isFull = replication.lacksRoom
        capabilities.isFenced = replication.registry.isFenced
        capabilities.hasFailingDisk = replication.registry.hasPersistenceFailure
        capabilities.hasNeverSynced = completeness.has(.neverSynced)
        return capabilities
    }

    /// Refreshes this node's tags and gossips them if they have changed.
    func advertiseTags() async throws(GossipNodeError) {
        let chain = try await node.keys()
        // Accept the cookies of a new key before peers learn that it is installed and start to use it.
        protection.use(clusterSecrets: chain.cookieSecrets)
        let capabilities: NodeCapabilities = capabilities
        localTags.change { tags in
            tags.take(chain)
            tags.capabilities = capabilities
        }
        guard membership.phase == .joined, let update = localTags.takeUpdate() else { return }
        try await node.update(meta: update.meta)
    }
}

import Memberlist
import RegistryStore
import Replication
package import Settings

/// The marker that distinguishes a node's etcd revisions and lease IDs from those of other nodes (see
/// `ClusterRevisions`).
///
/// Nodes of the first release may be in the same cluster, and store the marker in other bits of their revisions. A
/// client that moves from such a node is refused with a greater revision, and one that moves to it is refused by that
/// release's own rule. The exception is an old node with the highest marker: it mistakes our revisions for its own, so
/// a client that moves to it waits forever. `regdns status` warns about this.
enum RevisionMarker {
    /// All markers that fit in a revision. 0 is reserved for standalone nodes.
    static let all: ClosedRange<UInt8> = 1...255

    /// Returns the marker derived from a node's name.
    static func preferred(of name: String) -> UInt8 {
        var hash = KeyedHash(.shared)
        hash.append(name)
        return UInt8(hash.value() % UInt64(all.count)) + all.lowerBound
    }

    /// Returns a marker with the fewest holders: `preferred` if it is one of those, or else a random one, because other
    /// nodes may be choosing at the same time.
    ///
    /// - Parameters:
    ///   - live: The marker of each live peer.
    ///   - dead: The marker of each dead peer, which may only be behind a network partition.
    static func leastUsed(
        _ preferred: UInt8, live: [UInt8], dead: [UInt8] = [], random: inout some RandomNumberGenerator
    ) -> UInt8 {
        var weights: [UInt8: Int] = [:]
        for marker in live { weights[marker, default: 0] += dead.count + 1 }
        for marker in dead { weights[marker, default: 0] += 1 }
        let least = all.map { weights[$0] ?? 0 }.min()
        let candidates = all.filter { weights[$0] ?? 0 == least }
        return candidates.contains(preferred) ? preferred : candidates.randomElement(using: &random) ?? preferred
    }
}

extension GossipService {
    /// How long to wait for peer discovery before choosing a marker, and for each exchange that announces it.
    private static let peerTimeout: Duration = .milliseconds(1_500)
    /// The maximum number of markers to try. When hundreds of nodes start together, each round settles about half.
    private static let maxAttempts = 16
    /// The number of members that must hear of a marker before it is final.
    private static let confirmingPeers = 3

    /// Discovers the peers and chooses a marker that none of them uses, or one that the fewest use if all are taken.
    /// Call this once, before serving clients.
    ///
    /// Nodes that start together do not know each other's choice. Each therefore advertises its marker, exchanges
    /// member lists with the same few members, and checks again. If two chose the same marker, the later one to reach
    /// such a member learns of the other and chooses again.
    ///
    /// - Throws: If another node has this node's name.
    package func chooseRevisionMarker() async throws(UserError) -> UInt8 {
        if replication.notReady != nil { await runWithTimeout { [joiner] in _ = try? await joiner.step() } }
        do throws(UserError) {
            try await checkNameConflict(isStartupCheck: true)
        } catch {
            await node.shutdown()
            throw error
        }
        var marker = RevisionMarker.preferred(of: replication.registry.node)
        for _ in 0..<Self.maxAttempts {
            marker = await leastUsedMarker(preferring: marker)
            await advertise(revisionMarker: marker)
            let confirmingPeers = await others().filter { !$0.state.isDeadOrLeft }.prefix(Self.confirmingPeers).map(
                \.address)
            guard !confirmingPeers.isEmpty else { break }
            await runWithTimeout { [node] in _ = try? await node.exchange(with: confirmingPeers) }
            if await leastUsedMarker(preferring: marker) == marker { break }
        }
        if let view = try? await node.view() {
            takeRevisionTimeSlot(RevisionMarkerUsage(view.members, node: node.name, marker: marker))
        }
        return marker
    }

    /// Restricts this node's revisions while it shares its marker. The time slot stays when the other holders
    /// disappear, because they may only be behind a network partition.
    func takeRevisionTimeSlot(_ usage: RevisionMarkerUsage) {
        if let timeSlot = usage.timeSlot { replication.registry.setRevisionTimeSlot(timeSlot) }
    }

    private func leastUsedMarker(preferring marker: UInt8) async -> UInt8 {
        let members = await others()
        func markers(where isWanted: (NodeState) -> Bool) -> [UInt8] {
            members.filter { isWanted($0.state) }.compactMap { PeerTags($0).revisionMarker }
        }
        var random = SystemRandomNumberGenerator()
        return RevisionMarker.leastUsed(
            marker, live: markers { !$0.isDeadOrLeft }, dead: markers { $0 == .dead }, random: &random)
    }

    /// Returns the other members, ordered by name.
    private func others() async -> [Member] { ((try? await node.members()) ?? []).filter { $0.name != node.name } }

    /// Runs `body` and waits for it for at most `peerTimeout`. After that, it continues in the background.
    private func runWithTimeout(_ body: @escaping @Sendable () async -> Void) async {
        let work = Task { await body() }
        let (ended, end) = AsyncStream<Void>.makeStream()
        Task {
            await work.value
            end.finish()
        }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { for await _ in ended {} }
            group.addTask { try? await Task.sleep(for: Self.peerTimeout) }
            await group.next()
            group.cancelAll()
        }
    }
}

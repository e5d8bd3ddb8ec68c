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
enum RevisionMark {
    /// All markers that fit in a revision. 0 is reserved for standalone nodes.
    static let all: ClosedRange<UInt8> = 1...255

    /// Returns the marker derived from a node's name.
    static func preferred(of name: String) -> UInt8 {
        var hash = KeyedHash(.shared)
        hash.append(name)
        return UInt8(hash.value() % UInt64(all.count)) + all.lowerBound
    }

    /// Returns `preferred` if it is free, or else a random free marker, because other nodes may be choosing at the same
    /// time. If all are taken, it returns `preferred` anyway.
    static func free(
        _ preferred: UInt8, besides taken: Set<UInt8>, random: inout some RandomNumberGenerator
    ) -> UInt8 {
        guard taken.contains(preferred) else { return preferred }
        return all.filter { !taken.contains($0) }.randomElement(using: &random) ?? preferred
    }
}

extension GossipService {
    /// How long to wait for peer discovery before choosing a marker, and for each exchange that announces it.
    private static let peerTimeout: Duration = .milliseconds(1_500)
    /// The maximum number of markers to try.
    private static let maxAttempts = 8
    /// The number of members that must hear of a marker before it is final.
    private static let confirmingPeers = 3

    /// Discovers the peers and chooses a marker that none of them uses. Call this once, before serving clients.
    ///
    /// Nodes that start together do not know each other's choice. Each therefore advertises its marker, exchanges
    /// member lists with the same few members, and checks again. If two chose the same marker, the later one to reach
    /// such a member learns of the other and chooses again.
    ///
    /// - Throws: If another node has this node's name.
    package func chooseRevisionMark() async throws(UserError) -> UInt8 {
        if replication.notReady != nil { await runWithTimeout { [joiner] in _ = try? await joiner.step() } }
        do throws(UserError) {
            try await checkNameConflict(isStartupCheck: true)
        } catch {
            await node.shutdown()
            throw error
        }
        var random = SystemRandomNumberGenerator()
        var mark = RevisionMark.preferred(of: replication.registry.node)
        for _ in 0..<Self.maxAttempts {
            mark = RevisionMark.free(mark, besides: Set(await peers().compactMap(\.mark)), random: &random)
            await advertise(revisionMark: mark)
            let confirmingPeers = await peers().prefix(Self.confirmingPeers).map(\.address)
            guard !confirmingPeers.isEmpty else { break }
            await runWithTimeout { [node] in _ = try? await node.exchange(with: confirmingPeers) }
            guard await peers().contains(where: { $0.mark == mark }) else { break }
        }
        return mark
    }

    /// Returns the other current members, ordered by name.
    private func peers() async -> [(address: GossipAddress, mark: UInt8?)] {
        let members = (try? await node.members()) ?? []
        return members.filter { $0.name != node.name && !$0.state.isDeadOrLeft }.map {
            ($0.address, PeerTags($0).revisionMark)
        }
    }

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

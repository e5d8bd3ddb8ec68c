import Logging
import Memberlist
package import RegistryStore

/// The result of comparing a peer's registry with this node's.
package struct PeerComparison: Sendable {
    package enum Verdict: Hashable, Sendable {
        case equal
        /// One of the two lacks operations, which a sync will bring.
        case behind
        /// Both nodes have seen the same operations but hold different entries.
        case diverged
        /// The peer's digest could not be fetched.
        case silent
    }

    package let name: String
    package let verdict: Verdict
    /// Nil if the peer did not respond.
    package let summary: ReplicaSummary?
}

extension ReplicationService {
    /// Fetches every peer's digest over a stream, `maxConcurrentPeers` at a time, and compares it with the local one.
    /// The results are sorted by name.
    package func compare() async -> [PeerComparison] {
        await withTaskGroup(of: PeerComparison.self) { group in
            var rows: [PeerComparison] = []
            for (number, peer) in peerAddresses.enumerated() {
                if number >= Self.maxConcurrentPeers, let row = await group.next() { rows.append(row) }
                group.addTask { await self.compare(with: peer.name, at: peer.address) }
            }
            for await row in group { rows.append(row) }
            return rows.sorted { precedes($0.name, $1.name) }
        }
    }

    private static let maxConcurrentPeers = 8

    private func compare(with name: String, at address: GossipAddress) async -> PeerComparison {
        let digest: DigestFrame
        do throws(SyncStreamError) {
            digest = try await sync.greet(address).digest
        } catch {
            logger.info("failed to fetch a member's digest", metadata: ["member": "\(name)", "reason": "\(error)"])
            return PeerComparison(name: name, verdict: .silent, summary: nil)
        }
        let peerDigest = ReplicaDigest(summary: digest.summary, origins: digest.origins ?? [])
        let own = registry.digest()
        let verdict: PeerComparison.Verdict =
            if own.summary == peerDigest.summary { .equal } else if registry.compare(with: peerDigest) == .diverged {
                .diverged
            } else { .behind }
        return PeerComparison(name: name, verdict: verdict, summary: peerDigest.summary)
    }
}

package import FeatureAPI
import Memberlist
import RegistryStore
import Replication
import Synchronization

/// Carries the requests that features send to their counterparts on other nodes.
extension GossipService {
    private static let requestTimeout: Milliseconds = 3_000

    package func serve(_ topic: String, with handler: @escaping @Sendable ([UInt8]) async -> [UInt8]) {
        replication.sync.serve(topic, with: handler)
    }

    package func requestPeers() async -> [ClusterPeer] {
        guard membership.phase == .joined, let members = try? await node.members() else { return [] }
        let others: [Member] = members.filter { $0.name != node.name && PeerTags($0).isRegdns }
        let absent: [String] = absentMembers.withLock { $0.names(now: clock.monotonicMilliseconds()) }
        let known: [ClusterPeer] = others.map { member in
            let origin: String? = member.state.isDeadOrLeft ? nil : PeerTags(member).origin
            return ClusterPeer(name: "\(member.name)", origin: origin) { await self.send($0, $1, to: member) }
        }
        return known
            + Set(absent).subtracting(members.map { "\($0.name)" }).map { ClusterPeer(name: $0) { _, _ in .absent } }
    }

    private func send(_ topic: String, _ request: [UInt8], to member: Member) async -> ClusterPeer.Reply {
        guard !member.state.isDeadOrLeft else { return .absent }
        guard NodeCapabilities(member).servesRequests else { return .failure("it runs an earlier release") }
        do {
            return try await replication.sync
                .request(topic, request, from: member.address, timeout: Self.requestTimeout)
                .map { .response($0) } ?? .failure(ClusterPeer.reasonWithoutHandler(for: topic))
        } catch {
            return .failure("it does not respond")
        }
    }
}

extension ClusterPeer.Reply {
    fileprivate static let absent: ClusterPeer.Reply = .failure("it has failed or left")
}

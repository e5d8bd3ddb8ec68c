package import Memberlist
import RegistryStore
import Synchronization

/// A report that this node's name is in use at another address.
package struct NameClaim: Hashable, Sendable {
    package let address: GossipAddress
    /// When the report arrived, in monotonic milliseconds.
    package let at: Int64
}

/// What was found at an address that claims this node's name.
package enum NameProbeResult: Hashable, Sendable {
    /// No node with this name. Peers may be remembering this node's previous address.
    case unclaimed
    /// This process, which is reachable at several addresses.
    case itself
    /// Another process.
    case other
}

extension ReplicationService {
    package func nameIsClaimed(by address: GossipAddress) {
        claim.withLock { $0 = NameClaim(address: address, at: clock.monotonicMilliseconds()) }
    }

    /// The latest claim to this node's name, if any.
    package var nameClaim: NameClaim? { claim.withLock { $0 } }

    /// Finds out which node is at an address. A regdns node identifies its process by its origin ID. Any other node is
    /// detected by pinging it under this node's name.
    ///
    /// - Parameter timeout: The overall timeout in milliseconds.
    package func probeOwnName(at address: GossipAddress, on node: GossipNode, timeout: Milliseconds) async
        -> NameProbeResult
    {
        async let isAcked = node.answers(to: node.name, at: address, timeout: timeout)
        do throws(SyncStreamError) {
            let hello = try await sync.greet(address, timeout: timeout)
            guard NodeName(hello.node) == node.name else { return .unclaimed }
            return hello.origin == registry.origin ? .itself : .other
        } catch {
            return await isAcked ? .other : .unclaimed
        }
    }
}

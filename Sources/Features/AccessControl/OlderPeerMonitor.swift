import FeatureAPI
import HealthChecks
import Logging
import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Reports to the registry whether another node runs a release up to 0.3.0, which needs more room for `ScopeRecord`s.
/// Those are the releases without revocations.
struct OlderPeerMonitor: ServerPart, Service {
    let registry: Registry
    let cluster: (any ClusterControl)?
    let clock: RegistryClock
    let logger: Logger

    private static let interval: Duration = .seconds(1)

    func run() async {
        await cancelWhenGracefulShutdown {
            var members = OlderPeers(confirmationMilliseconds: 0)
            var storeNodes = OlderPeers(confirmationMilliseconds: EnforcementMark.maxDelayMilliseconds)
            var hasWarned: Bool = false
            repeat {
                await observe(members: &members)
                if registry.isMirror { observe(storeNodes: &storeNodes) }
                let hasOlderPeers: Bool = !members.isEmpty || !storeNodes.isEmpty
                registry.setHasOlderPeers(hasOlderPeers)
                guard !hasWarned, hasOlderPeers, registry.hasOmittedScopeRecords else { continue }
                hasWarned = true
                logger.warning(
                    """
                    an older node has no room for the owners of scoped keys and VIP addresses, which can therefore \
                    join a service that registers later; write them again once all nodes are upgraded
                    """)
            } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }

    private func observe(members peers: inout OlderPeers) async {
        let running: [ClusterMember] = ((try? await cluster?.members()) ?? []).filter {
            $0.role == "regdns" && !$0.isSelf && $0.state != .left && $0.state != .dead
        }
        peers.observe(
            older: running.filter { !$0.hasRevocations }.map(\.name),
            current: running.filter(\.hasRevocations).map(\.name), at: clock.monotonicMilliseconds())
    }

    private func observe(storeNodes peers: inout OlderPeers) {
        let older: [String] = EnforcementMark.olderNodes(in: registry)
        peers.observe(
            older: older, current: Array(Set(PresenceRecord.nodes(in: registry)).subtracting(older)),
            at: clock.monotonicMilliseconds())
    }
}

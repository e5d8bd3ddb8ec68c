import FeatureAPI
import Logging
import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Reports to the registry whether a gossip member runs a release up to 0.3.0, which needs more room for
/// `ScopeRecord`s. Those are the releases without revocations.
struct OlderPeerMonitor: ServerPart, Service {
    let registry: Registry
    let cluster: any ClusterControl
    let logger: Logger

    private static let interval: Duration = .seconds(1)

    func run() async {
        await cancelWhenGracefulShutdown {
            var hasWarned: Bool = false
            repeat {
                // Without a list, the last result stays.
                guard let members: [ClusterMember] = try? await cluster.members() else { continue }
                // A node that was replaced under another name can be listed as dead for a long time.
                let running: [ClusterMember] = members.filter { !$0.isSelf && $0.state != .left && $0.state != .dead }
                registry.setHasOlderPeers(running.contains { $0.role == "regdns" && !$0.hasRevocations })
                guard !hasWarned, !registry.shouldAddScopeRecord(isOptional: false) else { continue }
                hasWarned = true
                logger.warning(
                    """
                    an older node has no room for the owners of scoped keys and VIP addresses, which can therefore \
                    join a service that registers later; write them again once all nodes are upgraded
                    """)
            } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }
}

package import HTTPServer
import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
import Synchronization

/// The checks that all HTTP listeners share: Origin, Host, and whether the node has loaded its initial state.
package struct ListenerGuards: Service, ServerPart {
    package let initialLoad: InitialLoad
    package let browserGuard: BrowserGuard
    private let rejections: Rejections

    private final class Rejections: Sendable {
        let crossOrigin = Atomic<Int>(0)
        let foreignHost = Atomic<Int>(0)
    }

    /// - Parameters:
    ///   - advertisedHosts: Host names that this node advertises to clients. They pass the Host check.
    ///   - domains: The served DNS domains, without the final dot. All names in them pass the Host check.
    ///   - hasInitialState: Whether the node has loaded its state from its store or cluster, which must already have
    ///     been started. It is called on event loops.
    ///   - verifiesSecret: Whether credentials prove knowledge of a secret, which a web page cannot make up.
    package init(
        _ configuration: HTTPConfiguration, context: ServerContext, advertisedHosts: [String], domains: [String],
        clock: RegistryClock, hasInitialState: @escaping @Sendable () -> Bool,
        verifiesSecret: @escaping @Sendable (Credentials) -> Deferred<Bool>
    ) {
        initialLoad = InitialLoad(hasState: hasInitialState)
        let logger = context.logs.loggerForEventLoops("http")
        let ownHosts = OwnHostNames.patterns(hosts: advertisedHosts + [context.node], domains: domains)
        let rejections = Rejections()
        let warnings = WarningLimiter(now: clock.monotonicMilliseconds)
        self.rejections = rejections
        browserGuard = BrowserGuard(
            cors: CORSPolicy(allowing: configuration.corsOrigins),
            hosts: AllowedHosts(configuration.allowedHosts + ownHosts),
            verify: verifiesSecret,
            onRejection: { rejection in
                switch rejection {
                case .crossOrigin(let origin):
                    rejections.crossOrigin.add(1, ordering: .relaxed)
                    warnings.warn(logger, "origin", "HTTP request rejected: \(APIError.crossOrigin(origin).detail)")
                case .foreignHost(let host):
                    rejections.foreignHost.add(1, ordering: .relaxed)
                    warnings.warn(logger, "host", "HTTP request rejected: \(APIError.foreignHost(host).detail)")
                default: break
                }
            })
    }

    /// Polls the initial load, so that it latches even if no request arrives before the node leaves and rejoins.
    package func run() async throws {
        await cancelWhenGracefulShutdown {
            while !initialLoad.isComplete, (try? await Task.sleep(for: .milliseconds(50))) != nil {}
        }
        try? await gracefulShutdown()
    }

    package func metrics() -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_http_rejected_requests_total", .counter,
                help: "Requests to the HTTP, etcd and metrics ports that the Origin or Host check rejected.",
                samples: [
                    MetricSample(rejections.crossOrigin.load(ordering: .relaxed), labels: [("reason", "origin")]),
                    MetricSample(rejections.foreignHost.load(ordering: .relaxed), labels: [("reason", "host")]),
                ])
        ]
    }
}

import DNSServer
import HTTPServer
import Logging
import RegistryStore
import ServiceLifecycle
import Synchronization

/// The checks that all HTTP listeners share: Origin, Host, and whether the node has loaded its initial state.
struct ListenerGuards: Service, ServerPart {
    let initialLoad: InitialLoad
    let browserGuard: BrowserGuard
    private let rejections: Rejections

    private final class Rejections: Sendable {
        let crossOrigin = Atomic<Int>(0)
        let foreignHost = Atomic<Int>(0)
    }

    /// - Parameters:
    ///   - view: the APIs open together with the DNS. The store or cluster must already have marked it as unfilled.
    ///   - logger: used on event loops.
    init(_ settings: ServeSettings, _ access: AccessControl, _ view: DNSView, clock: RegistryClock, logger: Logger) {
        initialLoad = InitialLoad { view.isFilled }
        let rejections = Rejections()
        let warnings = WarningLimiter(now: clock.monotonicMilliseconds)
        self.rejections = rejections
        browserGuard = BrowserGuard(
            cors: CORSPolicy(allowing: settings.corsOrigins),
            hosts: AllowedHosts(settings.allowedHosts + OwnHostNames.patterns(settings)),
            verify: { access.verifiesSecret($0) },
            onRejection: { fault in
                switch fault {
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
    func run() async throws {
        await cancelWhenGracefulShutdown {
            while !initialLoad.isComplete, (try? await Task.sleep(for: .milliseconds(50))) != nil {}
        }
        try? await gracefulShutdown()
    }

    func metrics() -> [MetricFamily] {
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

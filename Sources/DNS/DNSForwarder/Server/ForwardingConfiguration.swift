import Basics
import DNSServer
import DNSWire
package import NIOCore
package import Settings

/// The values of `ForwardSettings`, parsed and validated.
package struct ForwardingConfiguration: Sendable {
    /// Where queries for external names are forwarded.
    enum Target: Hashable, Sendable {
        case off
        /// The upstream servers, in the configured order.
        case servers([SocketEndpoint])
        /// The path of a resolv.conf file that lists the upstream servers.
        case file(String)
    }

    /// The resolv.conf file that supplies the upstreams when `--forward` is not set.
    static let resolverFile = ProcessEnvironment.resolverFile()

    let target: Target
    /// The order in which upstreams are tried. If nil, the resolv.conf file decides, or else it is random.
    let policy: ForwardPolicy?
    /// The client networks whose queries are forwarded.
    let allowRecursion: [IPNetwork]
    let cacheSize: Int
    let cacheMinTTL: Duration
    let cacheMaxTTL: Duration
    let serveStale: Duration
    let ndots: Int
    /// This server's own DNS addresses, which are never used as upstreams.
    let listeners: [SocketEndpoint]
    /// Whether `--forward` is set.
    private let isExplicit: Bool

    package init(_ values: SettingValues) throws(UserError) {
        target = try Self.target(values)
        policy = values.value(ForwardSettings.policy).flatMap(ForwardPolicy.init)
        let networks = values.list(ForwardSettings.allowRecursion)
        allowRecursion = networks.isEmpty ? IPNetwork.privateUse : networks
        cacheSize = values.value(ForwardSettings.cacheSize) ?? 10_000
        cacheMinTTL = values.value(ForwardSettings.cacheMinTTL) ?? .zero
        cacheMaxTTL = values.value(ForwardSettings.cacheMaxTTL) ?? .seconds(3_600)
        serveStale = values.value(ForwardSettings.serveStale) ?? .seconds(86_400)
        ndots = values.value(DNSSettings.ndots) ?? 2
        listeners = values.endpoints(DNSSettings.listen)
        isExplicit = values.entry(ForwardSettings.forward.spec.name) != nil
        guard cacheMinTTL <= cacheMaxTTL else {
            throw UserError(
                what: values.location(of: "cache-min-ttl"),
                why: "\(DurationText.format(cacheMinTTL)) is longer than --cache-max-ttl, "
                    + DurationText.format(cacheMaxTTL),
                remedy: "lower --cache-min-ttl or raise --cache-max-ttl")
        }
    }

    var recursion: RecursionPolicy { RecursionPolicy(isAvailable: target != .off, clients: allowRecursion) }

    /// Reads the DNS servers that resolve the names of cluster members: the upstreams, or the host's resolvers if
    /// forwarding is off.
    package func resolvers() -> [SocketAddress] { UpstreamProvider.resolvers(self) }

    /// Reads the resolv.conf file as the server does, and returns warnings about it for `check-config`.
    package func checkFiles() throws(UserError) -> [String] {
        let warnings = try UpstreamProvider.check(self)
        // The machine's own resolv.conf is not part of the configuration that is being checked.
        return isExplicit ? warnings : []
    }

    private static func target(_ values: SettingValues) throws(UserError) -> Target {
        let targets = values.list(ForwardSettings.forward)
        var servers: [SocketEndpoint] = []
        for target in targets {
            switch target {
            case .off: return .off
            case .server(let server): servers.append(server)
            case .file(let path):
                guard targets.count == 1 else {
                    throw UserError(
                        what: values.location(of: "forward"),
                        why: "the file \(path) cannot be combined with other values",
                        remedy: "specify either one file or a list of servers")
                }
                return .file(path)
            }
        }
        return servers.isEmpty ? .file(resolverFile) : .servers(servers)
    }
}

import Basics
import DNSClient
import DNSConnections
import DNSServer
package import DNSWire
import Files
package import NIOCore
package import ServerRuntime
package import Settings
import TLS

/// The values of `ForwardSettings`, parsed and validated.
package struct ForwardingConfiguration: Sendable {
    /// Where queries for external names are forwarded.
    enum Target: Hashable, Sendable {
        case off
        /// The upstream servers, in the configured order.
        case servers([UpstreamAddress])
        /// The path of a resolv.conf file that lists the upstream servers.
        case file(String)
        /// The machine's upstream servers, which is the default.
        case system
    }

    let target: Target
    /// The servers of each forward zone.
    let zones: [OwnerName: [UpstreamAddress]]
    /// The CAs for TLS and HTTPS upstreams, read from `--forward-ca` when the settings were loaded.
    let trust: Trust
    /// The order in which upstreams are tried. If nil, the resolv.conf file decides, or else it is by latency.
    let policy: ForwardPolicy?
    /// The client networks whose queries are forwarded.
    let allowRecursion: [IPNetwork]
    let cacheSize: Int
    let cacheMinTTL: Duration
    let cacheMaxTTL: Duration
    let cacheMaxNegativeTTL: Duration?
    let prefetches: Bool
    let serveStale: Duration
    let ndots: Int
    /// This server's own DNS addresses, which are never used as upstreams.
    let listeners: [SocketAddress]
    private let zoneWarnings: [String]
    private let concurrency: Int?
    private let caBundle: CertificateFiles.File?

    /// Whether there are neither upstreams nor forward zones.
    package var isOff: Bool { target == .off && zones.isEmpty }

    /// - Parameter served: Domains that must not be forwarded, besides those of the namespaces.
    package init(_ values: SettingValues, served: [OwnerName] = []) throws(UserError) {
        target = try Self.target(values)
        zones = try ForwardZones.table(values, served: served)
        zoneWarnings = ForwardZones.warnings(values)
        caBundle = CertificateFiles.File(ForwardSettings.caBundle, values)
        trust = try Self.readTrust(caBundle)
        policy = values.value(ForwardSettings.policy).flatMap(ForwardPolicy.init)
        let networks = values.list(ForwardSettings.allowRecursion)
        allowRecursion = networks.isEmpty ? IPNetwork.privateUse : networks
        cacheSize = values.value(ForwardSettings.cacheSize) ?? 10_000
        cacheMinTTL = values.value(ForwardSettings.cacheMinTTL) ?? .zero
        cacheMaxTTL = values.value(ForwardSettings.cacheMaxTTL) ?? .seconds(3_600)
        cacheMaxNegativeTTL = values.value(ForwardSettings.cacheMaxNegativeTTL)
        concurrency = values.value(ForwardSettings.concurrency)
        prefetches = values.value(ForwardSettings.cachePrefetch) ?? true
        serveStale = values.value(ForwardSettings.serveStale) ?? .seconds(86_400)
        ndots = values.value(DNSSettings.ndots) ?? 2
        listeners = values.endpoints(DNSSettings.listen).compactMap(\.socketAddress)
        guard cacheMinTTL <= cacheMaxTTL else {
            throw UserError(
                what: values.location(of: "cache-min-ttl"),
                why: "\(DurationText.format(cacheMinTTL)) is longer than --cache-max-ttl, "
                    + DurationText.format(cacheMaxTTL),
                remedy: "lower --cache-min-ttl or raise --cache-max-ttl")
        }
    }

    /// Returns the maximum number of forwarded queries in flight. Each uses its own socket.
    package func maxInFlight(memory: MemoryPlan) -> Int {
        ProcessLimits.shareOfOpenFiles(limit: wantedInFlight(memory: memory))
    }

    /// Returns what `maxInFlight` would be with enough open files.
    func wantedInFlight(memory: MemoryPlan) -> Int {
        // A query and its socket take a few KiB, which come out of the tenth of the limit that is reserved.
        concurrency ?? min(4096, (memory.limit ?? .max) / (64 << 10))
    }

    /// The path of the file in `--forward`, or else of the one that currently lists the machine's upstreams.
    func resolverPath() -> String {
        if case .file(let path) = target { path } else { SystemUpstreams().path(listeners: listeners) }
    }

    var recursion: RecursionPolicy {
        RecursionPolicy(isAvailable: target != .off, clients: allowRecursion, zones: zones.keys.sorted())
    }

    /// Warnings about settings that have no effect or that can stop forwarding from working.
    package var warnings: [String] {
        var servers = zones.sorted { $0.key < $1.key }.flatMap(\.value)
        if case .servers(let defaults) = target { servers = defaults + servers }
        var warnings: [String] = zoneWarnings
        if let caBundle, !servers.contains(where: \.isEncrypted) {
            warnings.append("\(caBundle.location) has no effect: no upstream uses tls:// or https://")
        }
        if let server = servers.first(where: { $0.socketAddress == nil }) {
            warnings.append(
                "the host name in \(server) is resolved by the system, which fails if the system uses this server; "
                    + "use https://ADDRESS/PATH#NAME")
        }
        for case .plain(let address) in servers where address.port == UnboundServer.tlsPort {
            let server = UpstreamAddress.plain(address)
            warnings.append("\(server) is queried without encryption on the port of DNS over TLS; use tls://\(server)")
        }
        return warnings
    }

    /// Reads the DNS servers that resolve the names of cluster members: the unencrypted upstreams, or the host's
    /// resolvers if there are none.
    package func resolvers() -> [SocketAddress] { UpstreamProvider.resolvers(self) }

    /// Reads the resolv.conf file as the server does, and returns warnings about it for `check-config`.
    package func checkFiles() throws(UserError) -> [String] {
        try UpstreamProvider.check(self)
    }

    /// The CAs of `--forward-ca`, and their expiry times.
    typealias Trust = (authorities: UpstreamTrust, credentials: [ExpiringCredential])

    /// Reads `--forward-ca` again.
    func readTrust() throws(UserError) -> Trust { try Self.readTrust(caBundle) }

    private static func readTrust(_ file: CertificateFiles.File?) throws(UserError) -> Trust {
        let files = try CertificateFiles(authorities: file, certificate: nil, key: nil, flags: ("", ""))
        var watched = WatchedFiles()
        let material: TLSMaterial = try files.read(&watched)
        guard let bundle = material.authorities else { return (.system, []) }
        do {
            return (try UpstreamTrust(caBundle: bundle), try files.credentials(in: material))
        } catch {
            throw files.error(error)
        }
    }

    private static func target(_ values: SettingValues) throws(UserError) -> Target {
        let targets = values.list(ForwardSettings.forward)
        var servers: [UpstreamAddress] = []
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
        return servers.isEmpty ? .system : .servers(servers)
    }
}

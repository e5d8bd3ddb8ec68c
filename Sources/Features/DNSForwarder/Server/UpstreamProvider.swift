import DNSClient
import DNSConnections
import DNSWire
import Files
import Logging
import NIOCore
import ServerRuntime
import Settings
import Synchronization

/// Supplies the forwarder's upstream servers, from `--forward` or from a resolv.conf file and from `--forward-zone`,
/// excluding this server itself.
///
/// The file is checked every two seconds and on reload, because networks change. As with other resolvers, a missing
/// file means no servers. While the file exists but is unreadable, the previous servers stay in use.
final class UpstreamProvider: Sendable {
    private struct State {
        var upstreams: Upstreams?
        /// Whether the file listed no servers at the last check.
        var wasEmpty = false
        /// Why the file could not be read.
        var problem: UserError?
        var configuration: ForwardingConfiguration
        var credentials: [ExpiringCredential] = []
    }

    private static let pollInterval: Duration = .seconds(2)

    private let forwarder: Forwarder
    private let ownUpstreams = OwnUpstreams()
    private let logger: Logger
    private let state: Mutex<State>

    init(_ configuration: ForwardingConfiguration, forwarder: Forwarder, logger: Logger) {
        state = Mutex(State(configuration: configuration))
        self.forwarder = forwarder
        self.logger = logger
        use(configuration.trust)
    }

    /// The CAs of `--forward-ca`.
    var credentials: [ExpiringCredential] { state.withLock { $0.credentials } }

    private func use(_ trust: ForwardingConfiguration.Trust) {
        forwarder.connections.replaceTrust(trust.authorities)
        state.withLock { $0.credentials = trust.credentials }
    }

    /// Reloads the file periodically until the task is cancelled.
    func watchFile() async {
        repeat {
            await ownUpstreams.verify(with: forwarder.loopProbes)
            reload(acceptsEmptyFile: false)
        } while (try? await Task.sleep(for: Self.pollInterval)) != nil
    }

    /// Validates new settings and returns a step that switches to their upstream servers.
    func prepare(_ configuration: ForwardingConfiguration) throws(UserError) -> SettingChange.Step {
        _ = try Self.readUpstreams(configuration)
        return {
            self.state.withLock { $0.configuration = configuration }
            self.use(configuration.trust)
            self.reload(acceptsEmptyFile: true)
        }
    }

    /// Reads the CA bundle again. An invalid one is logged and changes nothing.
    func reloadTrust() {
        do {
            use(try state.withLock { $0.configuration }.readTrust())
        } catch {
            logger.error("\(error.summary); keeping the current CAs")
        }
    }

    /// The reason why forwarding does not work as configured, or nil if it does.
    var degradation: String? {
        state.withLock { state in
            if let problem = state.problem { return "\(problem.what): \(problem.why)" }
            guard let upstreams = state.upstreams else { return nil }
            if upstreams.servers.isEmpty, state.configuration.target != .off {
                return "no upstream servers; queries for external names get SERVFAIL"
            }
            return upstreams.zones.filter(\.value.isEmpty).keys.min().map {
                "the forward zone \($0.textWithoutFinalDot) has no server other than this one; its names get SERVFAIL"
            }
        }
    }

    /// Reloads the upstream servers. Each new error is logged once.
    ///
    /// - Parameter acceptsEmptyFile: Whether to accept a file without servers immediately. Otherwise it must be seen
    ///   twice, because it may be only partly written.
    func reload(acceptsEmptyFile: Bool) {
        var problem: UserError?
        do throws(UserError) {
            try load(acceptsEmptyFile: acceptsEmptyFile)
        } catch {
            problem = error
        }
        let isNew = state.withLock { state in
            defer { state.problem = problem }
            return state.problem != problem
        }
        if isNew, let problem {
            logger.error("\(problem.what): \(problem.why); keeping the current upstream servers")
        }
    }

    /// Reads the configured upstream servers and passes them to the forwarder if they have changed.
    func load(acceptsEmptyFile: Bool = true) throws(UserError) {
        let configuration = state.withLock { $0.configuration }
        let (configured, file) = try Self.readUpstreams(configuration)
        // A listener on port 0 needs no special handling, because no configured upstream has its ephemeral port.
        let addresses = Set(Self.plainAddresses(configured.servers + configuration.zones.values.joined()))
        let own = ownUpstreams.select(from: addresses, listeners: configuration.listeners).map(UpstreamAddress.plain)
        var upstreams = configured
        upstreams.servers.removeAll(where: own.contains)
        upstreams.zones = configuration.zones.mapValues { $0.filter { !own.contains($0) } }
        let isEmpty = file?.nameservers.isEmpty ?? false
        let isNew = state.withLock { state in
            defer { state.wasEmpty = isEmpty }
            guard acceptsEmptyFile || !isEmpty || state.wasEmpty, upstreams != state.upstreams else { return false }
            state.upstreams = upstreams
            forwarder.use(upstreams)
            return true
        }
        guard isNew else { return }
        logIgnored(own, file)
        logUpstreams(upstreams, isOff: configuration.target == .off)
    }

    private static func plainAddresses(_ servers: [UpstreamAddress]) -> [SocketAddress] {
        servers.filter { !$0.isEncrypted }.compactMap(\.socketAddress)
    }

    /// Reads the resolv.conf file as the server does, and returns warnings about it.
    static func check(_ configuration: ForwardingConfiguration) throws(UserError) -> [String] {
        // The contents of the machine's own file are not part of the configuration that is being checked.
        guard let file = try readUpstreams(configuration).file, case .file(let path) = configuration.target else {
            return []
        }
        var warnings = file.ignored.map { "\(path):\($0.line): line is ignored: \($0.reason)" }
        if file.nameservers.isEmpty {
            warnings.append(
                "--forward \(path): " + (FileStatus(path) == nil ? "does not exist" : "lists no name servers"))
        }
        return warnings
    }

    /// Returns the default upstreams and the file that they came from, if any.
    private static func readUpstreams(
        _ configuration: ForwardingConfiguration
    ) throws(UserError) -> (upstreams: Upstreams, file: ResolvConf?) {
        let policy = configuration.policy
        switch configuration.target {
        case .off: return (Upstreams(servers: [], policy: policy ?? .fastest), nil)
        case .servers(let servers): return (Upstreams(servers: servers, policy: policy ?? .fastest), nil)
        case .file, .system:
            let file = try ResolvConf.read(configuration.resolverPath())
            return (file.upstreams(policy: policy), file)
        }
    }

    private func logIgnored(_ skipped: [UpstreamAddress], _ file: ResolvConf?) {
        for line in file?.ignored ?? [] {
            logger.warning(
                "ignoring invalid line in the resolver configuration",
                metadata: ["line": "\(line.line)", "reason": "\(line.reason)"])
        }
        for server in skipped {
            logger.warning(
                "ignoring an upstream server that is this server itself",
                metadata: ["server": "\(server)"])
        }
    }

    private func logUpstreams(_ upstreams: Upstreams, isOff: Bool) {
        for (zone, servers) in upstreams.zones.sorted(by: { $0.key < $1.key }) {
            logger.info(
                "forwarding a zone to its own servers",
                metadata: ["zone": "\(zone)", "servers": "\(servers.map(\.description).joined(separator: " "))"])
        }
        guard !isOff else { return }
        guard !upstreams.servers.isEmpty else {
            return logger.warning("no upstream servers; queries for external names get SERVFAIL")
        }
        logger.info(
            "forwarding external names to upstream servers",
            metadata: ["servers": "\(upstreams.servers.map(\.description).joined(separator: " "))"])
    }

    /// Returns the DNS servers used to resolve the names of cluster members: the unencrypted upstreams, or the host's
    /// resolvers if there are none.
    static func resolvers(_ configuration: ForwardingConfiguration) -> [SocketAddress] {
        if case .servers(let servers) = configuration.target, !servers.allSatisfy(\.isEncrypted) {
            return plainAddresses(servers)
        }
        // If the file is unreadable, the system resolver can still look up hosts.
        return (try? ResolvConf.read(configuration.resolverPath()))?.nameservers ?? []
    }
}

import Basics
package import DNSWire
package import Metrics
import NIOCore
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// The server part that runs the DNS server.
package final class DNSPart: Service, ServerPart {
    private struct State {
        /// The bound addresses, with the actual port numbers.
        var addresses: [String] = []
        var waitBeforeServing: @Sendable () async -> Void = {}
        var sharedSettings: [SharedSetting] = []
    }

    /// The two inputs of the view's configuration, which change independently.
    private struct ViewInputs {
        var settings: ViewConfiguration
        var nodeAddresses: [IPAddress: Locality] = [:]

        var combined: ViewConfiguration {
            var view: ViewConfiguration = settings
            view.localities = settings.localities.replacing(nodeAddresses: nodeAddresses)
            return view
        }
    }

    package let server: DNSServerService
    private let listen: [SocketEndpoint]
    private let forwarding: any ForwardingProvider
    private let connectionLimiter: ConnectionLimiter
    private let state = Mutex(State())
    private let viewInputs: Mutex<ViewInputs>

    /// Creates the server and its view. Call `bind` before `run`.
    ///
    /// - Parameters:
    ///   - taps: The observers of every query, such as the query log.
    ///   - nameSchemes: The domains whose names come from features.
    package init(
        _ configuration: DNSConfiguration, context: ServerContext, registry: Registry, clock: RegistryClock,
        forwarding: any ForwardingProvider, taps: [QueryRecorderFactory], lookupFilters: LookupFilterFactory? = nil,
        nameSchemes: [any NameScheme], sites: PeerSites? = nil
    ) {
        let recursion = forwarding.initialRecursion
        var view = configuration.viewConfiguration(recursion: recursion)
        for scheme in nameSchemes { view.serve(scheme) }
        view.sites = sites
        var options = DNSServerConfiguration(
            listen: configuration.listen.compactMap(\.socketAddress),
            threads: configuration.threads ?? System.coreCount, view: view, allowRecursion: recursion.clients,
            version: BuildInfo.versionText)
        options.open = context.sockets.dnsSockets
        options.xdp = configuration.xdp
        options.udpSizes = UDPSizes(
            remote: configuration.udpSize, near: configuration.udpSizeLocal, nearNetworks: IPNetwork.privateUse)
        options.viewLimits = ViewLimits(context.memory)
        options.tcp.connections = context.memory.scaled(options.tcp.connections, like: .connections)
        // Few messages are large, so this small amount comes out of the plan's reserve.
        options.tcp.input = context.memory.limit.map { MemoryBudget(limit: $0 / 64) }
        options.taps = taps
        options.lookupFilters = lookupFilters
        options.protection = configuration.protection
        options.nodeName = context.node
        server = DNSServerService(
            configuration: options, registry: registry, clock: clock, forwarder: forwarding.queryForwarder,
            stubs: configuration.stubZones ? StubMatcher(view, layout: registry.layout) : nil,
            logger: context.logs.loggerForEventLoops("dns"))
        registry.addObserver(AliasLogger(view: server.view, logger: context.logs.loggerForEventLoops("dns")))
        context.missingAddresses.observe { [server] in server.publishServerAddresses() }
        viewInputs = Mutex(ViewInputs(settings: view))
        listen = configuration.listen
        self.forwarding = forwarding
        connectionLimiter = context.connectionLimiter
        state.withLock { $0.sharedSettings = configuration.sharedSettings }
    }

    package var view: DNSView { server.view }

    /// Sets the localities of the instances that have a node's address. A change invalidates all cached responses.
    package func locate(nodeAddresses: [IPAddress: Locality]) {
        viewInputs.withLock { inputs in
            guard inputs.nodeAddresses != nodeAddresses else { return }
            inputs.nodeAddresses = nodeAddresses
            view.use(inputs.combined)
        }
    }

    /// Opens the server's sockets.
    package func bind() async throws(UserError) {
        do {
            let addresses = try await server.bind().map(SocketEndpoint.text(of:))
            for listener in server.listeners { await connectionLimiter.manage(for: listener, "--dns") }
            state.withLock { $0.addresses = addresses }
        } catch let error as DNSServerError where error.flag == "--dns-xdp" {
            throw UserError(
                what: "\(error.flag) \(error.value)", why: error.reason,
                remedy: "AF_XDP requires an interface with no other XDP program, the capabilities CAP_NET_ADMIN, "
                    + "CAP_NET_RAW and CAP_BPF, and 4 MiB of locked memory (ulimit -l) per queue")
        } catch let error as DNSServerError {
            throw .listener(error.flag, error.value, error.reason)
        } catch {
            throw .listener("--dns", listen.map(\.description).joined(separator: ","), "\(error)")
        }
    }

    /// Makes `run` call `wait` before it serves, for example until an external store has loaded. Meanwhile, queries
    /// wait in the socket buffers.
    package func delayServing(until wait: @escaping @Sendable () async -> Void) {
        state.withLock { $0.waitBeforeServing = wait }
    }

    package func run() async throws {
        let wait = state.withLock { $0.waitBeforeServing }
        await cancelWhenGracefulShutdown { await wait() }
        try await server.run()
    }

    /// The view is filled slightly after the store or replication reports ready. Clients query as soon as the node is
    /// ready, so readiness must wait for the view too.
    package var notReady: String? { server.view.isFilled ? nil : "dns: waiting for the registry to load" }
    package var livenessFailures: [String] { server.lostSockets.filter(\.isAll).map { "DNS over UDP: \($0)" } }
    package var livenessSignals: [LivenessSignal] { server.livenessSignals }
    package var statusFields: [StatusField] {
        server.lostSockets.prefix(1).map { (name: "dns", value: "\($0)") }
            + [(name: "dns_addresses", value: StartupLine.shown(state.withLock { $0.addresses }))]
            + (server.interfaces.map { [(name: "dns_xdp", value: $0)] } ?? [])
    }
    package var degradations: [Degradation] {
        server.lostSockets.map { .init(what: "dns", why: "\($0)") }
    }
    package var sharedSettings: [SharedSetting] { state.withLock { $0.sharedSettings } }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let changesResponses = change.concerns(
            DNSSettings.ttl.spec, DNSSettings.minTTL.spec, DNSSettings.priority.spec, DNSSettings.hostmaster.spec,
            DNSSettings.ndots.spec, DNSSettings.roundRobin.spec, DNSSettings.subtreeAnswers.spec,
            DNSSettings.flattenAliases.spec, DNSSettings.ptrNames.spec, DNSSettings.namespaceClients.spec,
            LocalitySettings.network.spec)
        let (recursion, changesRecursion) = try forwarding.recursion(after: change)
        guard changesResponses || changesRecursion else { return nil }
        let configuration = try DNSConfiguration(change.values)
        let view = configuration.viewConfiguration(recursion: recursion)
        return { [self] in
            state.withLock { $0.sharedSettings = configuration.sharedSettings }
            viewInputs.withLock { inputs in
                inputs.settings = view
                server.use(inputs.combined, allowRecursion: recursion.clients)
            }
        }
    }

    package func metrics() -> [MetricFamily] { DNSMetrics.families(of: server) }
    package func add(to line: inout StartupLine) { line.dns = state.withLock { $0.addresses } }
}

extension InheritedSockets {
    /// The inherited DNS sockets.
    fileprivate var dnsSockets: [OpenSocket] {
        (byUse[.dns] ?? []).compactMap { socket in
            socket.endpoint.socketAddress.map {
                OpenSocket(descriptor: socket.descriptor, address: $0, isStream: socket.isStream)
            }
        }
    }
}

import DNSServer
import EtcdAPI
import HTTPServer
import NIOCore
import NIOPosix
import RegistryStore

/// Builds the etcd API.
extension Composition {
    func makeEtcd(
        _ registry: Registry, _ store: ExternalStoreService?, _ data: DataService?, mark: UInt8?,
        gate: (any EtcdAuthenticator)?, guards: ListenerGuards
    ) async throws(UserError) -> EtcdPart {
        let (parts, access) = (parts, store?.connection.etcd)
        let own = RevisionNumbers(startUnixMilliseconds: clock.unixMilliseconds())
        let keyspace = Keyspace(
            registry: registry, writer: store?.store, durability: data?.keeper,
            numbers: store == nil ? own.tagged(mark ?? 0) : .clusters, clock: clock)
        let listening = ListeningAddresses()
        var configuration = EtcdV3Configuration()
        configuration.isGossipEnabled = mark != nil
        configuration.comparesLocally = settings.etcdComparesLocally
        let v3 =
            access == nil
            ? EtcdV3(
                keyspace: keyspace, configuration: configuration, advertised: settings.etcdAdvertise,
                etcdAddresses: { listening.addresses }) : nil
        let handler = EtcdHTTPHandler(
            keyspace: keyspace, v3: v3, proxy: access?.v3, otherTenantsKeys: access?.otherTenantsKeys,
            wide: access?.wide,
            advertised: settings.etcdAdvertise, etcdAddresses: { listening.addresses },
            initialLoad: guards.initialLoad, isServing: { parts.readiness.isReady },
            metricsPage: { MetricText.render(parts.metrics()) }, gate: gate)
        let tenants = EtcdTenants(handler)
        guard !settings.etcd.isEmpty else { return EtcdPart(tenants: tenants, server: nil, tls: nil) }
        do {
            var configuration = EtcdServerConfiguration(addresses: settings.sockets.addresses(settings.etcd, .etcd))
            configuration.tls = settings.tls?.front("--etcd", logs.loggerForEventLoops("etcd"))
            configuration.browserGuard = guards.browserGuard
            let server = try await EtcdServer.bind(
                configuration: configuration, handler: handler, routes: handler.routes,
                eventLoopGroup: Self.etcdLoops)
            let isTLS = settings.tls != nil
            listening.set(server.addresses.map { EtcdAddress(host: $0.host, port: $0.port, isTLS: isTLS) })
            for socket in server.sockets { await listeners.manage(for: socket, "--etcd") }
            return EtcdPart(tenants: tenants, server: server, tls: settings.tls)
        } catch {
            throw .listener("--etcd", "\(error.address)", error.reason)
        }
    }

    /// The event loops of the etcd port, which live as long as the process.
    ///
    /// There are few of them because writers contend for the registry's lock: two loops that write constantly spend an
    /// eighth of their time waiting for it.
    private static let etcdLoops = MultiThreadedEventLoopGroup(numberOfThreads: max(1, System.coreCount / 4))
}

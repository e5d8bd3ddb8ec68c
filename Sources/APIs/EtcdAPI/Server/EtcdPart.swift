import DNSServer
import EtcdAPI
import HTTPServer
import NIOCore
import ServiceLifecycle

/// The server component for the etcd API. The API is also served on the HTTP port, so its own listener is optional.
struct EtcdPart: ServerPart {
    /// The per-namespace handlers, including the one that serves the etcd port.
    let tenants: EtcdTenants
    let server: EtcdServer?
    /// Nil if the port does not use TLS.
    let tls: ListenerTLS?

    var service: (any Service)? { server }

    var livenessSignals: [LivenessSignal] {
        (server?.eventLoops ?? []).enumerated().map { number, loop in
            LivenessSignal.echo("etcd, event loop \(number + 1)") { loop.execute($0) }
        }
    }

    func metrics() -> [MetricFamily] {
        var counters = server?.counters ?? tenants.own.counters
        tenants.add(to: &counters)
        return ServerMetrics.etcd(counters) + ServerMetrics.etcdTenants(tenants.counts)
    }

    func add(to line: inout StartupLine) { line.etcd = addresses }

    var statusFields: [StatusField] { [(name: "etcd", value: StartupLine.shown(addresses))] }

    private var addresses: [String] { server?.addresses.map(tls.shown) ?? [] }
}

/// Mirrors all keys of an external etcd cluster for as long as v2 clients need them.
struct WideKeyspacePart: Service, ServerPart {
    let wide: FullKeyspace

    func run() async throws {
        await cancelWhenGracefulShutdown { await wide.run() }
    }
}

import APISupport
import HTTPServer
package import Metrics
import NIOCore
package import ServerRuntime
package import ServiceLifecycle

/// The server component for the etcd API. The API is also served on the HTTP port, so its own listener is optional.
package struct EtcdPart: ServerPart {
    /// The per-namespace handlers, including the one that serves the etcd port.
    package let tenants: EtcdTenants
    let server: EtcdServer?
    /// Nil if the port does not use TLS.
    let tls: ListenerTLS?

    package var service: (any Service)? { server }

    package var livenessSignals: [LivenessSignal] {
        (server?.eventLoops ?? []).enumerated().map { number, loop in
            LivenessSignal.echo("etcd, event loop \(number + 1)") { loop.execute($0) }
        }
    }

    package func metrics() -> [MetricFamily] {
        var counters = server?.counters ?? tenants.defaultHandler.counters
        tenants.add(to: &counters)
        return counters.metrics + tenants.counts.families()
    }

    package func add(to line: inout StartupLine) { line.etcd = addresses }

    package var statusFields: [StatusField] { [(name: "etcd", value: StartupLine.shown(addresses))] }

    private var addresses: [String] { server?.addresses.map(tls.shown) ?? [] }
}

import Basics
package import GRPC
package import HTTPServer
package import NIOCore
import NIOPosix
import ServiceLifecycle

/// The etcd port: the handler over HTTP/1.1, and gRPC calls over HTTP/2.
///
/// `bind` opens the sockets, `run` answers until it is cancelled or told to go down.
package final class EtcdServer: Service {
    private let listener: HTTPListener
    private let handler: EtcdHTTPHandler
    private let grpc: GRPCServer
    private let eventLoopGroup: any EventLoopGroup

    private init(
        listener: HTTPListener, handler: EtcdHTTPHandler, grpc: GRPCServer, eventLoopGroup: any EventLoopGroup
    ) {
        self.listener = listener
        self.handler = handler
        self.grpc = grpc
        self.eventLoopGroup = eventLoopGroup
    }

    /// Opens the sockets; connections wait in them until `run`.
    ///
    /// - Parameter routes: the gRPC calls; without any, each is answered `Unimplemented`.
    /// - Throws: when an address cannot be had; none is listened on then.
    package static func bind(
        configuration: EtcdServerConfiguration, handler: EtcdHTTPHandler, routes: GRPCRoutes = GRPCRoutes(),
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws(ListenError) -> EtcdServer {
        let held = HeldBytes(bound: configuration.limits.heldBytes)
        let routes = StartupGate.gating(routes, until: handler.initialLoad)
        let grpc = GRPCServer(routes: routes, configuration: configuration.grpc, held: held)
        let listener = try await HTTPListener.bind(
            configuration.addresses, responder: handler, limits: configuration.limits, counters: HTTPCounters(),
            held: held, tls: configuration.tls,
            http2: { try grpc.configure($0, requests: $1, farewell: $2) }, browserGuard: configuration.browserGuard,
            eventLoopGroup: eventLoopGroup)
        return EtcdServer(listener: listener, handler: handler, grpc: grpc, eventLoopGroup: eventLoopGroup)
    }

    /// The addresses listened on, with the real ports.
    package var addresses: [ListenAddress] { listener.addresses }

    /// Their sockets, in the same order.
    package var sockets: [any Channel] { listener.sockets }

    /// Where requests are answered.
    package var eventLoops: [any EventLoop] { Array(eventLoopGroup.makeIterator()) }

    /// What the door has done so far.
    package var counters: EtcdCounters {
        var counters = handler.counters
        counters.take(listener.counters.snapshot)
        counters.grpc = grpc.metrics.snapshot
        return counters
    }

    package func run() async throws { try await listener.run() }

    /// Closes sockets and connections without waiting for answers; for a server that is not run, or no longer.
    package func close() async { await listener.close() }
}

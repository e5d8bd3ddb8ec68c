package import Basics
import Glibc
package import NIOCore
import NIOPosix
import ServiceLifecycle

/// Listens on addresses and has what comes answered: HTTP/1.1, and what the responder's port speaks beside it.
///
/// `bind` opens the sockets, `run` answers until it is cancelled or told to go down; then it takes no more connections,
/// ends the idle ones at once and the others after their answer, within the drain time. Connections are handled on
/// NIO's event loops and requests answered there, but those that wait by child tasks of `run`: one for each.
package final class HTTPListener: Service {
    /// The addresses listened on, with the real ports.
    package let addresses: [ListenAddress]
    /// Their sockets, in the same order.
    package let sockets: [any Channel]
    package let counters: HTTPCounters
    private let limits: HTTPLimits
    private let connections: ConnectionSet
    private let queue: WorkQueue
    private let eventLoopGroup: any EventLoopGroup

    private init(
        _ addresses: [ListenAddress], _ sockets: [any Channel], _ setup: ConnectionSetup, _ queue: WorkQueue,
        _ eventLoopGroup: any EventLoopGroup
    ) {
        self.sockets = sockets
        self.addresses = zip(sockets, addresses).map { socket, asked in
            ListenAddress(
                host: socket.localAddress?.ipAddress ?? asked.host, port: socket.localAddress?.port ?? asked.port)
        }
        self.queue = queue
        self.eventLoopGroup = eventLoopGroup
        counters = setup.counters
        limits = setup.limits
        connections = setup.connections
    }

    /// Opens the sockets; connections wait in them until `run`.
    ///
    /// - Parameters:
    ///   - held: the memory that bodies and answers share with others; nil: a share of its own, `limits.heldBytes`.
    ///   - hangReport: reaches who asks only when nothing else waits on the event loops.
    ///   - tls: has all connections speak TLS; nil: none does.
    ///   - http2: what is done with connections that begin with HTTP/2's preface; nil: they are refused.
    ///   - browserGuard: the Origin and Host checks. The default allows no other origin and no extra host name.
    /// - Throws: when an address cannot be had; none is listened on then.
    package static func bind(
        _ addresses: [ListenAddress], responder: any HTTPResponder, limits: HTTPLimits = HTTPLimits(),
        counters: HTTPCounters, held: HeldBytes? = nil, hangReport: HangReport = HangReport(),
        tls: TLSFront? = nil, http2: HTTP2Setup? = nil, browserGuard: BrowserGuard = BrowserGuard(),
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws(ListenError) -> HTTPListener {
        let queue = WorkQueue()
        let held = held ?? HeldBytes(bound: limits.heldBytes)
        counters.follow(held)
        let setup = ConnectionSetup(
            responder: responder, limits: limits, counters: counters, held: held, hangReport: hangReport,
            connections: ConnectionSet(bound: limits.connections), tls: tls, http2: http2, browserGuard: browserGuard,
            submit: { queue.submit($0) })
        // Connections have the probes of the socket that they come from.
        let watched = PeerProbes.options.reduce(
            ServerBootstrap(group: eventLoopGroup).serverChannelOption(.socketOption(.so_keepalive), value: 1)
        ) { $0.serverChannelOption(.tcpOption(NIOBSDSocket.Option(rawValue: $1.name)), value: $1.value) }
        let bootstrap =
            watched
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try setup.configure(channel) }
            }
        var sockets: [any Channel] = []
        for address in addresses {
            do {
                sockets.append(try await listen(at: address, bootstrap))
            } catch {
                for socket in sockets { try? await socket.close() }
                throw ListenError(address: address, reason: reason(of: error))
            }
        }
        return HTTPListener(addresses, sockets, setup, queue, eventLoopGroup)
    }

    private static func listen(at address: ListenAddress, _ bootstrap: ServerBootstrap) async throws -> any Channel {
        guard let open = address.socket else {
            return try await bootstrap.bind(host: address.host, port: address.port).get()
        }
        let socket = try await bootstrap.withBoundSocket(open).get()
        // NIO has shortened the queue of those who wait, as they do between two runs of the server.
        _ = Glibc.listen(open, 4096)
        return socket
    }

    private static func reason(of error: any Error) -> String {
        if error is SocketAddressError.UnknownHost { return "the host name does not resolve" }
        return switch (error as? IOError)?.errnoCode {
        case EADDRINUSE: "address already in use"
        case EACCES: "permission denied"
        case EADDRNOTAVAIL: "this machine has no such address"
        default: "\(error)"
        }
    }

    package func run() async throws {
        queue.start()
        await withTaskCancellationOrGracefulShutdownHandler {
            await withDiscardingTaskGroup { group in
                for await work in queue.work { group.addTask { await work() } }
            }
        } onCancelOrGracefulShutdown: {
            self.drain()
        }
        await close()
    }

    /// Closes sockets and connections without waiting for answers; for a listener that is not run, or no longer.
    package func close() async {
        queue.finish()
        for socket in sockets { try? await socket.close() }
        connections.closeAll()
    }

    private func drain() {
        let (queue, connections) = (queue, connections)
        guard let eventLoop = sockets.first?.eventLoop else { return connections.drain { queue.finish() } }
        eventLoop.scheduleTask(in: TimeAmount(limits.drainTimeout)) {
            connections.drain { queue.finish() }
            connections.closeAll()
        }
        // Who was taken just before is on the way to an event loop, and is answered, too.
        let closed = EventLoopFuture.andAllComplete(sockets.map { $0.close() }, on: eventLoop)
        closed.flatMap { [eventLoopGroup] in
            .andAllComplete(eventLoopGroup.makeIterator().map { $0.submit {} }, on: eventLoop)
        }.whenComplete { _ in connections.drain { queue.finish() } }
    }
}

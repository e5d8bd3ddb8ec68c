import NIOCore
import NIOPosix
import RegistryStore
import Synchronization
import TLS

@testable import HealthChecks

/// A loopback server for probes to connect to.
final class ProbeServer: Sendable {
    private final class Log: Sendable {
        let requests = Mutex<[String]>([])
        let openConnections = Atomic(0)
    }

    /// Responds to each HTTP request with raw text, and leaves the connection open.
    private final class Responder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let respond: (String) -> String?
        private var request = ""

        init(_ respond: @escaping (String) -> String?) { self.respond = respond }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            request += String(buffer: unwrapInboundIn(data))
            guard let end = request.firstRange(of: "\r\n\r\n") else { return }
            let length = request.firstMatch(of: /(?i)content-length: (\d+)/).flatMap { Int($0.1) } ?? 0
            guard request[end.upperBound...].utf8.count >= length, let response = respond(request) else { return }
            context.writeAndFlush(NIOAny(ByteBuffer(string: response)), promise: nil)
        }
    }

    private let channel: any Channel
    private let log = Log()

    var port: Int { channel.localAddress?.port ?? 0 }
    var requests: [String] { log.requests.withLock { $0 } }
    var openConnections: Int { log.openConnections.load(ordering: .relaxed) }

    /// - Parameters:
    ///   - respond: Returns the response to a request, or nil to send nothing.
    ///   - setup: Adds the handlers of a protocol other than HTTP/1.
    init(
        tls: ServerTLS? = nil, respond: @escaping @Sendable (_ request: String) -> String? = { _ in nil },
        setup: (@Sendable (any Channel) throws -> Void)? = nil
    ) async throws {
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { [log] channel in
                log.openConnections.add(1, ordering: .relaxed)
                channel.closeFuture.whenComplete { _ in log.openConnections.subtract(1, ordering: .relaxed) }
                return channel.eventLoop.makeCompletedFuture {
                    try tls?.secure(channel)
                    if let setup { return try setup(channel) }
                    try channel.pipeline.syncOperations.addHandler(
                        Responder { request in
                            log.requests.withLock { $0.append(request) }
                            return respond(request)
                        })
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit { channel.close(promise: nil) }

    static func response(_ status: Int, _ body: String = "", location: String? = nil) -> String {
        let redirect = location.map { "Location: \($0)\r\n" } ?? ""
        return "HTTP/1.1 \(status) Any\r\n\(redirect)Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    /// Returns a locally registered check of this server.
    func target(_ kind: HealthCheck.Kind, _ change: (inout HealthCheck) -> Void = { _ in }) -> ProbeTarget {
        var check = HealthCheck(id: kind.rawValue, kind: kind)
        check.timeout = HealthCheck.maxTimeout
        change(&check)
        return ProbeTarget(check: check, instanceHost: .ipv4(0x7f00_0001), instancePort: port, hasLocalRegistrant: true)
    }

    /// Runs one probe while this server is listening.
    func probe(_ target: ProbeTarget, network: ProbeNetwork = .loopback()) async throws -> ProbeOutcome {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let promise = loop.makePromise(of: ProbeOutcome.self)
        loop.execute {
            let environment = ProbeEnvironment(loop: loop, policy: TargetPolicy(), network: network)
            Probe(target, in: .default, environment: environment) { promise.succeed($0) }.start()
        }
        defer { withExtendedLifetime(self) {} }
        return try await promise.futureResult.get()
    }
}

extension ProbeNetwork {
    /// A network that sends no DNS queries and connects only to 127.0.0.1. Other addresses refuse the connection.
    static func loopback(
        resolve: @escaping @Sendable (String) -> [String] = { _ in [] },
        onConnect: @escaping @Sendable (String) -> Void = { _ in }
    ) -> ProbeNetwork {
        ProbeNetwork(
            lookUp: { .addresses(resolve($0).map { ServiceHost(text: $0) }) },
            openSocket: { address in
                onConnect(address.ipAddress ?? "")
                guard address.ipAddress == "127.0.0.1" else { return .failure(IOError(errnoCode: 111, reason: "")) }
                return TCPConnector.openSocket(to: address)
            },
            connect: { bootstrap, address in
                onConnect(address.ipAddress ?? "")
                if address.ipAddress == "127.0.0.1" { return bootstrap.connect(to: address) }
                let loop = MultiThreadedEventLoopGroup.currentEventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
                return loop.makeFailedFuture(IOError(errnoCode: 111, reason: "connect"))
            })
    }
}

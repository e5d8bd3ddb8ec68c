import Basics
import GRPC
import NIOCore
import RegistryStore
import TLS

/// Calls the standard gRPC health service (grpc/health/v1/health.proto) for a probe.
final class GRPCExchange {
    private static let path = "/grpc.health.v1.Health/Check"
    /// The names of `HealthCheckResponse.ServingStatus`, indexed by value.
    private static let statusNames = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"]

    private let probe: Probe
    private var client: GRPCClient?

    init(_ probe: Probe) { self.probe = probe }

    func start() {
        let (target, loop) = (probe.target, probe.environment.loop)
        let service = target.check.grpcService
        probe.summary =
            "gRPC check \(HostPort.text(target.host.text, target.port))" + (service.isEmpty ? "" : "/\(service)")
        probe.connect(port: target.port, setup: addHandlers) { [self] _ in
            guard let client else { return probe.finish(.closed) }
            // When the probe ends, it closes the connection, which also ends the call and its task.
            loop.makeFutureWithTask { await Self.call(client, service: service) }
                .assumeIsolated().whenSuccess(probe.finish)
        }
    }

    private func addHandlers(to channel: any Channel) throws {
        let (target, check) = (probe.target, probe.target.check)
        let serverName = check.tlsServerName ?? target.host.text
        var configuration = GRPCClientConfiguration()
        configuration.authority = HostPort.text(serverName, target.port)
        configuration.userAgent = "regdns-health-check"
        configuration.maxMessageBytes = 4_096
        configuration.streamWindow = 65_535
        configuration.keepaliveInterval = nil
        if check.grpcUsesTLS {
            configuration.scheme = "https"
            try probe.environment.tls(applicationProtocol: "h2", verifiesServer: !check.tlsSkipsVerification)
                .secure(channel, host: serverName)
        }
        try channel.pipeline.syncOperations.addHandler(TransportErrorHandler(probe: probe))
        client = try GRPCClient(channel, configuration)
    }

    private static func call(_ client: GRPCClient, service: String) async -> ProbeOutcome {
        do {
            let response = try await client.unary(path, ByteBuffer(bytes: request(service: service)))
            // 0x08 is the tag of field 1, the status. The field is omitted if it is 0.
            let bytes = Array(response.readableBytesView.prefix(2))
            let status = bytes.count == 2 && bytes[0] == 0x08 ? Int(bytes[1]) : 0
            guard status != 1 else { return ProbeOutcome(.passing, "success") }
            let name = statusNames.indices.contains(status) ? statusNames[status] : "status \(status)"
            return .errorResponse("service is not serving (\(name))")
        } catch {
            let message: String = error.message.isEmpty ? "status \(error.code)" : error.message
            switch error.code {
            case .unimplemented: return .errorResponse("the server does not implement grpc.health.v1.Health")
            case .notFound: return .errorResponse("the server does not know this service")
            // The client reports a lost connection with this status too.
            case .unavailable: return ProbeOutcome(.critical, message)
            default: return .errorResponse(message)
            }
        }
    }

    /// Encodes a `HealthCheckRequest`, whose only field is the service name.
    static func request(service: String) -> [UInt8] {
        guard !service.isEmpty else { return [] }
        // 0x0a is the tag of field 1, a string. Its length follows as a varint.
        var (bytes, length): ([UInt8], Int) = ([0x0a], service.utf8.count)
        while length >= 0x80 {
            bytes.append(UInt8(length & 0x7f) | 0x80)
            length >>= 7
        }
        return bytes + [UInt8(length)] + Array(service.utf8)
    }

    /// Reports socket and TLS errors in the same words as the other probes.
    private final class TransportErrorHandler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let probe: Probe

        init(probe: Probe) { self.probe = probe }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if probe.isUsing(context.channel) { probe.finish(ProbeOutcome(error)) }
            context.fireErrorCaught(error)
        }
    }
}

import Basics
import GRPC
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import TLS

/// Sends the HTTP, TCP and gRPC probes of Consul health checks. Only a response's status is used; its body is never
/// stored.
package struct CheckProbe: Sendable {
    package init() {}

    package func run(_ check: ActiveCheck) async -> CheckOutcome {
        switch check.kind {
        case .http(let url, let method, let headers, let body):
            await probeHTTP(url, method, headers, body, within: check.timeout)
        case .tcp(let host, let port): await connect(host, port, within: check.timeout)
        case .grpc(let host, let port, let service): await probeGRPC(host, port, service, within: check.timeout)
        }
    }

    private func probeHTTP(
        _ text: String, _ method: String, _ headers: [(name: String, value: String)], _ body: String,
        within time: Duration
    ) async -> CheckOutcome {
        guard let url = HTTPURL(text) else { return .critical("\"\(text)\" is not a valid URL") }
        let what = "HTTP \(method) \(url.origin)\(url.path)"
        var request = HTTPRequest(
            HTTPMethod(rawValue: method), (url.path.isEmpty ? "/" : url.path) + (url.query.map { "?\($0)" } ?? ""),
            headers: HTTPHeaders(headers.map { ($0.name, $0.value) }), body: body.isEmpty ? nil : Array(body.utf8))
        request.timeouts = HTTPTimeouts(connection: time, answer: time, total: time)
        do {
            let tls = url.origin.isSecure ? try ClientTLS(TLSMaterial(), protocols: ["http/1.1"]) : nil
            let agent = HTTPAgent(url.origin, tls: tls, settings: .init(maxIdleConnections: 0))
            let status = try await agent.stream(request) { head, _ in Int(head.status.code) }
            let output = "\(what): \(status)"
            return (200..<300).contains(status)
                ? .passing(output) : status == 429 ? .warning(output) : .critical(output)
        } catch {
            return .critical("\(what): \(error)")
        }
    }

    private func connect(_ host: String, _ port: Int, within time: Duration) async -> CheckOutcome {
        let what = "TCP connect \(HostPort.text(host, port))"
        do {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connectTimeout(TimeAmount(time)).connect(host: host, port: port).get()
            // The service may have closed the connection first, which is not a failure.
            try? await channel.close()
            return .passing("\(what): Success")
        } catch {
            return .critical("\(what): \(error)")
        }
    }

    private func probeGRPC(_ host: String, _ port: Int, _ service: String, within time: Duration) async -> CheckOutcome
    {
        let what = "gRPC check \(HostPort.text(host, port))" + (service.isEmpty ? "" : "/\(service)")
        var configuration = GRPCClientConfiguration()
        configuration.connectTimeout = time
        do throws(GRPCStatus) {
            let client = try await GRPCClient.connect(host: host, port: port, configuration: configuration)
            // HealthCheckRequest and HealthCheckResponse have one field each (grpc/health/v1/health.proto).
            let name = Array(service.utf8.prefix(127))
            // 0x0a is the tag of field 1, a string. A length of up to 127 fits into one byte.
            let request = name.isEmpty ? [] : [0x0a, UInt8(name.count)] + name
            let response: Result<ByteBuffer, GRPCStatus>
            do throws(GRPCStatus) {
                response = .success(
                    try await client.unary("/grpc.health.v1.Health/Check", ByteBuffer(bytes: request), timeout: time))
            } catch {
                response = .failure(error)
            }
            await client.close()
            // 0x08 is the tag of field 1, the status, and 1 is SERVING.
            let isServing = try response.get().readableBytesView.elementsEqual([0x08, 1])
            return isServing ? .passing("\(what): success") : .critical("\(what): service is not serving")
        } catch {
            return .critical("\(what): \(error.message)")
        }
    }
}

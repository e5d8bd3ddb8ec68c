import HTTPClient
import NIOCore
import NIOHTTP1
import RegistryStore
import TLS

/// Sends one request of an HTTP probe and judges the response. A redirect starts another exchange.
final class HTTPExchange {
    /// How long to wait for the start of the body. The status alone decides the result.
    private static let bodyTimeout = TimeAmount.milliseconds(250)
    /// How much to read beyond the output limit, so that a credential is recognized even if the limit cuts it.
    private static let redactionMargin = 4_096

    private let probe: Probe
    private let request: HTTPProbeRequest
    private var reader: ProbeResponseReader
    /// The response that decides the probe, while its body arrives.
    private var response: HTTPResponseHead?

    private var check: HealthCheck { probe.target.check }

    init(_ probe: Probe, request: HTTPProbeRequest? = nil) {
        self.probe = probe
        self.request = request ?? HTTPProbeRequest(probe.target)
        reader = ProbeResponseReader(
            isHeadRequest: self.request.message.method == .HEAD,
            bodyLimit: probe.target.outputLimit + Self.redactionMargin)
        if request == nil { probe.summary = self.request.summary }
    }

    func start() {
        guard let head = try? request.message.singleUseHead(for: request.origin) else {
            return probe.finish(ProbeOutcome(.critical, "the check's method, path or headers are not valid HTTP"))
        }
        probe.connect(port: request.port, setup: addHandlers) { [request] channel in
            channel.write(HTTPClientRequestPart.head(head), promise: nil)
            if let body = request.message.body {
                channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
            }
            channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
        }
    }

    private func addHandlers(to channel: any Channel) throws {
        if request.isSecure {
            try probe.environment.tls(applicationProtocol: "http/1.1", verifiesServer: !check.tlsSkipsVerification)
                .secure(channel, host: check.tlsServerName ?? request.virtualHost)
        }
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(HTTPRequestEncoder())
        try pipeline.addHandler(ResponseHandler(exchange: self))
    }

    private func receive(_ bytes: ByteBuffer) {
        do throws(ProbeResponseReader.Failure) {
            try reader.read(bytes.readableBytesView)
        } catch {
            return probe.finish(ProbeOutcome(error))
        }
        guard let head = reader.head, response != nil || accept(head) else { return }
        if reader.isDone || !probe.revealsBody { probe.finish(outcome(of: head)) }
    }

    /// Handles the end of the connection. `failure` is the outcome if no status has arrived.
    private func end(failure: ProbeOutcome) {
        do throws(ProbeResponseReader.Failure) {
            try reader.readEnd()
        } catch {
            return probe.finish(ProbeOutcome(error))
        }
        guard let head = reader.head else { return probe.finish(failure) }
        if response != nil || accept(head) { probe.finish(outcome(of: head)) }
    }

    /// Returns whether a response decides the probe. Otherwise follows or refuses its redirect.
    private func accept(_ head: HTTPResponseHead) -> Bool {
        let isExpected = check.expectedStatuses.contains { $0.contains(Int(head.status.code)) }
        switch check.followsRedirects && !isExpected ? request.redirect(for: head) : nil {
        case .follow(let next): HTTPExchange(probe, request: next).start()
        case .refuse(let reason): probe.finish(.errorResponse("\(head.status.code): \(reason)"))
        case nil:
            response = head
            if probe.revealsBody, !reader.isDone { probe.finish(within: Self.bodyTimeout) { self.outcome(of: head) } }
        }
        return response != nil
    }

    private func outcome(of response: HTTPResponseHead) -> ProbeOutcome {
        let code = Int(response.status.code)
        let kind: ProbeOutcome.Kind =
            if check.expectedStatuses.isEmpty {
                200..<300 ~= code ? .passing : code == 429 ? .warning : .critical
            } else {
                check.expectedStatuses.contains { $0.contains(code) } ? .passing : .critical
            }
        let output: String = describe(status: "\(code) \(response.status.reasonPhrase)")
        return kind == .critical ? .errorResponse(output) : ProbeOutcome(kind, output)
    }

    private func describe(status: String) -> String {
        guard probe.revealsBody, !reader.body.isEmpty else { return status }
        // Some endpoints echo the request, and the output is shown to every reader of the namespace.
        let body = Redactor.redact(secrets, in: reader.body, isTruncated: !reader.isComplete)
        var text = Substring(decoding: body, as: UTF8.self)
        while text.last?.isWhitespace == true { text.removeLast() }
        return text.isEmpty ? status : "\(status) Output: \(text)"
    }

    /// The parts of the request that may be credentials: header values, their last words, and query values.
    private var secrets: [[UInt8]] {
        let values = check.headers.filter { !HTTPProbeRequest.isPublic(($0.name, $0.value)) }.map { $0.value[...] }
        let query = check.path.drop { $0 != "?" }.dropFirst().split(separator: "&")
        let candidates =
            values + values.compactMap { $0.split(separator: " ").last }
            + query.compactMap { $0.split(separator: "=", maxSplits: 1).last }
        return candidates.map { Array($0.utf8) }
    }

    private final class ResponseHandler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let exchange: HTTPExchange

        init(exchange: HTTPExchange) { self.exchange = exchange }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if exchange.probe.isUsing(context.channel) { exchange.receive(unwrapInboundIn(data)) }
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if exchange.probe.isUsing(context.channel) { exchange.end(failure: ProbeOutcome(error)) }
        }

        func channelInactive(context: ChannelHandlerContext) {
            if exchange.probe.isUsing(context.channel) { exchange.end(failure: .closed) }
        }
    }
}

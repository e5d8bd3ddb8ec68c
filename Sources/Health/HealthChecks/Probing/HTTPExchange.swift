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
    /// Shorter values are not redacted, because they would match ordinary text.
    private static let minSecretBytes = 6

    private let probe: Probe
    private let request: HTTPProbeRequest
    private var response: HTTPResponseHead?
    private var body: [UInt8] = []

    private var check: HealthCheck { probe.target.check }

    init(_ probe: Probe, request: HTTPProbeRequest? = nil) {
        self.probe = probe
        self.request = request ?? HTTPProbeRequest(probe.target)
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
        try pipeline.addHTTPClientHandlers()
        try pipeline.addHandler(ResponseHandler(exchange: self))
    }

    private func receive(_ part: HTTPClientResponsePart) {
        switch part {
        case .head(let head):
            let isExpected = check.expectedStatuses.contains { $0.contains(Int(head.status.code)) }
            switch check.followsRedirects && !isExpected ? request.redirect(for: head) : nil {
            case .follow(let next): HTTPExchange(probe, request: next).start()
            case .refuse(let reason): probe.finish(ProbeOutcome(.critical, "\(head.status.code): \(reason)"))
            case nil where !probe.revealsBody: probe.finish(outcome(of: head))
            case nil:
                response = head
                probe.finish(within: Self.bodyTimeout) { self.outcome(of: head) }
            }
        case .body(let bytes):
            let limit = probe.target.outputLimit + Self.redactionMargin
            body += bytes.readableBytesView.prefix(limit - body.count)
            if body.count == limit { end(failure: .closed) }
        case .end: end(failure: .closed)
        }
    }

    /// Finishes the probe with the response, or with `failure` if no status has arrived.
    private func end(failure: ProbeOutcome) { probe.finish(response.map(outcome) ?? failure) }

    private func outcome(of response: HTTPResponseHead) -> ProbeOutcome {
        let code = Int(response.status.code)
        let kind: ProbeOutcome.Kind =
            if check.expectedStatuses.isEmpty {
                200..<300 ~= code ? .passing : code == 429 ? .warning : .critical
            } else {
                check.expectedStatuses.contains { $0.contains(code) } ? .passing : .critical
            }
        let status = "\(code) \(response.status.reasonPhrase)"
        var text = Substring(decoding: body, as: UTF8.self)
        while text.last?.isWhitespace == true { text.removeLast() }
        guard !text.isEmpty else { return ProbeOutcome(kind, status) }
        // Some endpoints echo the request, and the output is shown to every reader of the namespace.
        for secret in secrets { text.replace(secret, with: "[redacted]") }
        return ProbeOutcome(kind, "\(status) Output: \(text)")
    }

    /// The parts of the request that may be credentials: header values, their last words, and query values.
    private var secrets: [Substring] {
        let values = check.headers.filter { !HTTPProbeRequest.isPublic(($0.name, $0.value)) }.map { $0.value[...] }
        let query = check.path.drop { $0 != "?" }.dropFirst().split(separator: "&")
        let candidates =
            values + values.compactMap { $0.split(separator: " ").last }
            + query.compactMap { $0.split(separator: "=", maxSplits: 1).last }
        return candidates.filter { $0.utf8.count >= Self.minSecretBytes }
    }

    private final class ResponseHandler: ChannelInboundHandler {
        typealias InboundIn = HTTPClientResponsePart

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

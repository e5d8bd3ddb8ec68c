import Basics
import DNSClient
import DNSConnections
import DNSWire
import Foundation
import GRPC
import NIOCore
import NIOHTTP1
import NIOPosix
import RegdnsTestKit
import Settings
import Synchronization
import TLS

/// A DNS server on loopback that passes each query to a script.
final class ScriptedServer: Sendable {
    enum Transport: CaseIterable {
        case tcp, tls, http1, http2
    }

    typealias Stream = NIOLoopBound<any HTTP2Stream>

    /// A received query. Its methods may be called from any thread.
    struct Request: Sendable {
        let bytes: [UInt8]
        let head: HTTPRequestHead?
        /// The number of the connection, from 1.
        let connection: Int
        let channel: any Channel
        let stream: Stream?

        var name: String { (try? Message(reading: bytes).questions.first?.name.description) ?? "" }

        /// A response with one A record whose TTL is 60 s.
        var response: [UInt8] {
            guard let query = try? Message(reading: bytes), let question = query.questions.first else { return [] }
            var writer = ResponseWriter(limit: 512, id: query.id, question: question, edns: EDNS())
            _ = writer.append(.answer, ResourceRecord(owner: question.name, type: .a, ttl: 60, rdata: [192, 0, 2, 1]))
            return writer.finish()
        }

        func respond(_ body: [UInt8]? = nil, status: HTTPResponseStatus = .ok, headers: HTTPHeaders = [:]) {
            let body = ByteBuffer(bytes: body ?? response)
            guard head != nil else { return channel.writeAndFlush(body, promise: nil) }
            var all: HTTPHeaders = ["content-type": "application/dns-message"]
            all.add(name: "content-length", value: String(body.readableBytes))
            for (name, value) in headers { all.replaceOrAdd(name: name, value: value) }
            let head = HTTPResponseHead(version: .http1_1, status: status, headers: all)
            channel.eventLoop.execute {
                if let stream = stream?.value {
                    stream.send(status: Int(status.code), Array(head.headers), isLast: false)
                    return stream.send(Array(buffer: body), isLast: true) { _ in }
                }
                for part in [HTTPServerResponsePart.head(head), .body(.byteBuffer(body)), .end(nil)] {
                    channel.pipeline.syncOperations.writeAndFlush(NIOAny(part), promise: nil)
                }
            }
        }

        func closeConnection() {
            // An HTTP/2 response is flushed one tick after it was written.
            channel.eventLoop.execute { channel.eventLoop.execute { channel.close(promise: nil) } }
        }
    }

    /// A CA, and its certificate for dns.test, localhost and 127.0.0.1.
    static let material = Task {
        let ca = try await TestCA()
        let identity = try await ca.issue("dns", names: "DNS:dns.test,DNS:localhost,IP:127.0.0.1")
        let files = try [ca.certificate, identity.certificate, identity.key].map {
            Array(try Data(contentsOf: URL(filePath: $0)))
        }
        withExtendedLifetime(ca) {}
        return TLSMaterial(authorities: files[0], certificate: files[1], key: files[2])
    }

    private let transport: Transport
    private let listener: any Channel

    init(_ transport: Transport, script: @escaping @Sendable (Request) -> Void) async throws {
        self.transport = transport
        let protocols: [Transport: String] = [.tls: "dot", .http1: "http/1.1", .http2: "h2"]
        let material = try await Self.material.value
        let tls = try protocols[transport].map { try ServerTLS(material, protocols: [$0]) }
        let count = Atomic(0)
        listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                let number = count.add(1, ordering: .relaxed).newValue
                return channel.eventLoop.makeCompletedFuture {
                    try tls?.secure(channel)
                    try Self.configure(channel, transport) { bytes, head, stream in
                        script(Request(bytes: bytes, head: head, connection: number, channel: channel, stream: stream))
                    }
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit { listener.close(promise: nil) }

    func stop() async throws { try await listener.close() }

    func address(host: String = "127.0.0.1", fragment: String = "") throws -> UpstreamAddress {
        let scheme = transport == .tcp ? "" : transport == .tls ? "tls://" : "https://"
        return try UpstreamAddress(parsing: "\(scheme)\(host):\(listener.localAddress?.port ?? 0)\(fragment)")
    }

    private typealias Receiver = @Sendable ([UInt8], HTTPRequestHead?, Stream?) -> Void

    private static func configure(_ channel: any Channel, _ transport: Transport, receive: @escaping Receiver) throws {
        let pipeline = channel.pipeline.syncOperations
        switch transport {
        case .tcp, .tls:
            try pipeline.addHandlers(
                ByteToMessageHandler(MessageFrameDecoder()), MessageFrameEncoder(), MessageHandler(receive))
        case .http1:
            try pipeline.addHandlers(
                HTTPResponseEncoder(), ByteToMessageHandler(HTTPRequestDecoder()), RequestHandler(receive))
        case .http2:
            var configuration = GRPCServerConfiguration()
            configuration.maxStreams = 100
            try GRPCServer(routes: GRPCRoutes(), configuration: configuration, memoryBudget: MemoryBudget(limit: .max))
                .configure(channel, requests: StreamHandlers(channel.eventLoop, receive)) { $0.close(promise: nil) }
        }
    }

    private final class StreamHandlers: HTTP2RequestHandlerFactory {
        private let loop: any EventLoop
        private let receive: Receiver

        init(_ loop: any EventLoop, _ receive: @escaping Receiver) { (self.loop, self.receive) = (loop, receive) }

        func request(on stream: any HTTP2Stream) -> any HTTP2Request {
            StreamHandler(Stream(stream, eventLoop: loop), receive)
        }
    }

    private final class StreamHandler: HTTP2Request {
        private let stream: Stream
        private let receive: Receiver
        private var head: HTTPRequestHead?
        private var body: [UInt8] = []

        init(_ stream: Stream, _ receive: @escaping Receiver) { (self.stream, self.receive) = (stream, receive) }

        func begin(_ request: HTTP2Head) {
            let headers = HTTPHeaders([("host", request.authority ?? "")] + request.fields.map { ($0.name, $0.value) })
            head = .init(version: .http2, method: .init(rawValue: request.method), uri: request.path, headers: headers)
        }

        func received(_ bytes: [UInt8]) { body += bytes }
        func ended() { receive(body, head, stream) }
        func serverWillStop() {}
        func closed(isUnread: Bool) {}
    }

    private final class MessageHandler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let receive: Receiver

        init(_ receive: @escaping Receiver) { self.receive = receive }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            receive(Array(unwrapInboundIn(data).readableBytesView), nil, nil)
        }
    }

    private final class RequestHandler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        private let receive: Receiver
        private var head: HTTPRequestHead?
        private var body: [UInt8] = []

        init(_ receive: @escaping Receiver) { self.receive = receive }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head): (self.head, body) = (head, [])
            case .body(let chunk): body += chunk.readableBytesView
            case .end: receive(body, head, nil)
            }
        }
    }
}

extension UpstreamConnections {
    /// A pool that trusts the CA of `ScriptedServer`.
    static func trustingTestCA(_ adjust: (inout Limits) -> Void = { _ in }) async throws -> UpstreamConnections {
        var limits = Limits()
        limits.connectTimeout = .seconds(30)
        limits.silenceTimeout = .seconds(30)
        limits.queueDelay = .seconds(30)
        adjust(&limits)
        let trust = try UpstreamTrust(caBundle: await ScriptedServer.material.value.authorities ?? [])
        return UpstreamConnections(group: MultiThreadedEventLoopGroup.singleton, trust: trust, limits: limits)
    }

    /// Sends an A query with the ID 7.
    @discardableResult
    func query(_ name: String, at server: UpstreamAddress, within time: TimeAmount = .seconds(30)) async throws
        -> Message
    {
        let question = Question(name: try DomainName(name), type: .a)
        let query = ResponseWriter(limit: 512, id: 7, flags: .recursionDesired, question: question, edns: EDNS())
        return try Message(reading: await send(query.finish(), to: server, deadline: .now() + time))
    }

    /// The kind of error that a query fails with, or nil if it succeeds.
    func failure(_ name: String = "a.test", at server: UpstreamAddress, within time: TimeAmount = .seconds(30)) async
        -> UpstreamError.Kind?
    {
        do {
            try await query(name, at: server, within: time)
            return nil
        } catch {
            return (error as? UpstreamError)?.kind ?? .invalidResponse
        }
    }
}

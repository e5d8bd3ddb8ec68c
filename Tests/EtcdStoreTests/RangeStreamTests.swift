import Basics
import EtcdMessages
import GRPC
import NIOCore
import NIOPosix
import Testing

@testable import EtcdStore

/// Tests `RangeStream` against a mock member, because the etcd versions that the tests install do not have it.
@Suite(.timeLimit(.minutes(1)))
struct RangeStreamTests {
    /// Responds to a request with three chunks, once the client has finished sending.
    private final class ChunkedRange: GRPCStreamHandler {
        private let stream: any GRPCServerStream
        private var request = ""

        init(_ stream: any GRPCServerStream) { self.stream = stream }

        func received(_ message: ByteBuffer) { request += String(buffer: message) }

        func endOfRequests() {
            stream.send((1...3).map { ByteBuffer(string: "\(request) \($0)") })
            stream.flush()
            stream.finish(.ok)
        }

        func becameWritable() {}
        func closed() {}
    }

    @Test("RangeStream is proxied as a stream")
    func proxied() async throws {
        var routes = GRPCRoutes()
        routes.add(service: "etcdserverpb.KV", "RangeStream", .streaming { stream, _ in ChunkedRange(stream) })
        let member = GRPCServer(
            routes: routes, configuration: GRPCServerConfiguration(), memoryBudget: MemoryBudget(limit: 1 << 20))
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try member.configure(channel) { $0.close(promise: nil) } }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let proxy = try await ProxyFixture([.init(host: "127.0.0.1", port: listener.localAddress?.port ?? 0)])
        let client = try await proxy.client()
        // The proxy is unavailable until it has connected to the member.
        while try await client.failure("KV/Range", EtcdRangeRequest()).code == .unavailable {
            try await Task.sleep(for: .milliseconds(10))
        }

        let call = client.stream("/etcdserverpb.KV/RangeStream")
        try await call.send(ByteBuffer(string: "chunk"))
        call.finishSending()
        var chunks: [String] = []
        while let chunk = try await call.next() { chunks.append(String(buffer: chunk)) }
        #expect(chunks == ["chunk 1", "chunk 2", "chunk 3"])
        await client.close()
        await proxy.stop()
    }
}

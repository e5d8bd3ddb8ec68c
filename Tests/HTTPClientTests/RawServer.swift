import NIOCore
import NIOPosix
import Synchronization

@testable import HTTPClient

/// A server that runs a script for each connection and records what it receives.
final class RawServer: Sendable {
    enum Step: Sendable {
        /// Waits for the next complete request head.
        case request
        case send(String)
        /// Sends each byte in a separate write.
        case sendSlowly(String)
        /// Closes the sending side.
        case end
        /// Waits until the client closes.
        case clientCloses
        case notify(@Sendable () -> Void)
    }

    let origin: HTTPOrigin
    private let noted = Mutex<[String]>([])

    private init(_ origin: HTTPOrigin) { self.origin = origin }

    /// The text received on each connection, in the order the connections were accepted.
    var heard: [String] { noted.withLock { $0 } }

    /// Runs a server while `body` runs. Each connection is closed after its steps, or immediately if it has none.
    static func run(_ connections: [[Step]], _ body: (RawServer) async throws -> Void) async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            // The kernel drops connection attempts beyond the backlog, and clients retry them only after seconds.
            .serverChannelOption(.backlog, value: 1024)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .bind(host: "127.0.0.1", port: 0) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
        let server = RawServer(HTTPOrigin(host: "127.0.0.1", port: listener.channel.localAddress?.port ?? 0))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                try await listener.executeThenClose { clients in
                    try await withThrowingDiscardingTaskGroup { group in
                        for try await client in clients {
                            let number = server.noted.withLock { noted in
                                noted.append("")
                                return noted.count - 1
                            }
                            let steps = number < connections.count ? connections[number] : []
                            group.addTask { await server.serve(client, number, steps) }
                        }
                    }
                }
            }
            try await body(server)
            group.cancelAll()
        }
    }

    private func serve(_ client: NIOAsyncChannel<ByteBuffer, ByteBuffer>, _ number: Int, _ steps: [Step]) async {
        do {
            try await client.executeThenClose { inbound, outbound in
                var pieces = inbound.makeAsyncIterator()
                var requests = 0
                for step in steps {
                    switch step {
                    case .request:
                        requests += 1
                        while heard[number].ranges(of: "\r\n\r\n").count < requests {
                            guard let piece = try await pieces.next() else { return }
                            noted.withLock { $0[number] += String(buffer: piece) }
                        }
                    case .send(let text): try await outbound.write(ByteBuffer(string: text))
                    case .sendSlowly(let text):
                        for byte in text.utf8 { try await outbound.write(ByteBuffer(bytes: [byte])) }
                    case .end: outbound.finish()
                    // A client that closes with unread data causes a reset, which also counts as closed.
                    case .clientCloses: while (try? await pieces.next()) != nil {}
                    case .notify(let call): call()
                    }
                }
            }
        } catch {
            noted.withLock { $0[number] += "[\(error)]" }
        }
    }
}

package import NIOCore
import NIOPosix

/// TCP connections that send nothing until they are closed.
package struct IdleConnections: Sendable {
    private let channels: [any Channel]

    package init(_ count: Int, to address: SocketAddress) async throws {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        var channels: [any Channel] = []
        for _ in 0..<count { channels.append(try await bootstrap.connect(to: address).get()) }
        self.channels = channels
    }

    package func close() async {
        // The server may already have closed some of them.
        for channel in channels { try? await channel.close() }
    }
}

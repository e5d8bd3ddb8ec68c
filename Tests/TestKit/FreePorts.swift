import Glibc
import NIOCore
import NIOPosix

/// Finds ports for programs that cannot bind to port 0.
package enum FreePorts {
    /// Ports of 127.0.0.1 that were free a moment ago. They are below the kernel's ephemeral range, so that a server
    /// that binds port 0 in the meantime cannot get one of them.
    package static func take(_ count: Int) async throws -> [Int] {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        var channels: [any Channel] = []
        while channels.count < count {
            do {
                channels.append(try await bootstrap.bind(host: "127.0.0.1", port: .random(in: 11_000..<32_000)).get())
            } catch let error as IOError where error.errnoCode == EADDRINUSE {
                continue
            }
        }
        let ports = channels.compactMap { $0.localAddress?.port }
        for channel in channels { try await channel.close() }
        return ports
    }
}

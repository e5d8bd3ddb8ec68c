import DNSServer
import HTTPServer
import ServerRuntime
import Settings

extension InheritedSockets {
    /// Returns the listen addresses for a TCP listener, with the inherited socket for each address that has one.
    func addresses(_ endpoints: [SocketEndpoint], _ use: Use) -> [ListenAddress] {
        endpoints.flatMap { endpoint in
            let open = (byUse[use] ?? []).filter { $0.isStream && $0.endpoint == endpoint }
            guard !open.isEmpty else { return [endpoint.listenAddress] }
            return open.map { ListenAddress(host: endpoint.host, port: endpoint.port, socket: $0.descriptor) }
        }
    }

    /// The inherited DNS sockets.
    var dnsSockets: [OpenSocket] {
        (byUse[.dns] ?? []).compactMap { socket in
            socket.endpoint.socketAddress.map {
                OpenSocket(descriptor: socket.descriptor, address: $0, isStream: socket.isStream)
            }
        }
    }
}

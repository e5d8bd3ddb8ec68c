package import HTTPServer
package import ServerRuntime
package import Settings

extension InheritedSockets {
    /// Returns the listen addresses for a TCP listener, with the inherited socket for each address that has one.
    package func addresses(_ endpoints: [SocketEndpoint], _ use: Use) -> [ListenAddress] {
        endpoints.flatMap { endpoint in
            let open = (byUse[use] ?? []).filter { $0.isStream && $0.endpoint == endpoint }
            guard !open.isEmpty else { return [ListenAddress(host: endpoint.host, port: endpoint.port)] }
            return open.map { ListenAddress(host: endpoint.host, port: endpoint.port, socket: $0.descriptor) }
        }
    }
}

/// The limits and timeouts of a listener. `HTTPCounters` counts each time one is reached.
package struct HTTPLimits: Sendable {
    /// The maximum number of open connections across all addresses (see `RequestRejection.tooManyConnections`).
    package var connections = 4096
    /// The maximum size of one header line or of the request line.
    package var headerFieldBytes = 16 << 10
    /// The maximum size of a request head.
    package var headerBytes = 32 << 10
    package var headerFields = 100
    /// The maximum size of a request body.
    package var bodyBytes = 1 << 20
    /// Overrides `bodyBytes` for requests with these paths.
    package var bodyBytesByPath: [Substring: Int] = [:]
    /// The memory budget for request bodies and unsent responses across all connections.
    package var heldBytes = 256 << 20
    /// Nil without a memory limit.
    package var memory: ListenerMemory?
    /// The share of `heldBytes` that one HTTP/2 connection may use for request bodies.
    package var connectionBodyBytes = 64 << 20
    /// The share of `heldBytes` that one HTTP/2 connection may use for large responses.
    package var connectionResponseBytes = 64 << 20
    /// The maximum number of concurrent TLS handshakes. Further connections are closed.
    package var handshakes = 1024
    /// The time allowed from accepting a connection to the end of its TLS handshake.
    package var handshakeTimeout: Duration = .seconds(10)
    /// The time allowed for a client to send enough bytes to detect its protocol.
    package var undecidedTimeout: Duration = .seconds(5)
    /// The time allowed for a request head, from the start of the connection or the first byte of a later request.
    package var headTimeout: Duration = .seconds(10)
    /// The time allowed for a request body, from the end of the head.
    package var bodyTimeout: Duration = .seconds(20)
    /// How long a keep-alive connection may be idle.
    package var idleTimeout: Duration = .seconds(75)
    /// The time allowed for a client to read each 256 KiB of a response.
    package var writeTimeout: Duration = .seconds(30)
    /// How long a status request may be pending before the listener checks whether the server has hung.
    package var hangCheckDelay: Duration = .seconds(1)
    /// How long a closing connection keeps reading, so that a TCP reset does not discard its last response.
    package var lingerTimeout: Duration = .seconds(2)
    /// The time allowed for requests in flight to finish during shutdown.
    package var drainTimeout: Duration = .seconds(10)

    package init() {}

    func bodyLimit(of call: HTTPCall?) -> Int {
        guard let call, !bodyBytesByPath.isEmpty else { return bodyBytes }
        return bodyBytesByPath[call.path] ?? bodyBytes
    }
}

package import NIOCore

/// The connection settings and limits of a gRPC client.
package struct GRPCClientConfiguration: Sendable {
    /// The timeout for name resolution, connecting, any TLS handshake and the server's first frame combined.
    package var connectTimeout: Duration = .seconds(2)
    /// The maximum size of a received message, in bytes.
    package var maxMessageBytes = 4_194_304
    /// The maximum number of concurrent calls. Further calls fail with `ResourceExhausted`.
    package var maxCalls = 1000
    /// The receive window of each stream in bytes, which limits how much is buffered for a slow reader.
    package var streamWindow = 1_048_576
    /// The number of unsent bytes on a stream at which `send` suspends.
    package var unsentBytesHigh = 65_536
    /// How long the server may be silent during calls before it is pinged. Nil disables pings. etcd closes connections
    /// that ping more often than every 5 s.
    package var keepaliveInterval: Duration? = .seconds(10)
    /// Whether to ping when no calls are in flight. etcd closes connections that do (its `PermitWithoutStream` is off).
    package var keepaliveWithoutCalls = false
    /// How long to wait for any data after a ping before closing the connection.
    package var keepaliveDeadline: Duration = .seconds(5)
    /// How long sent data may stay unacknowledged before the kernel discards it and the connection fails
    /// (`TCP_USER_TIMEOUT`). With nil, a call can reach the server minutes after it has timed out.
    package var deliveryTimeout: Duration?
    /// The `:authority` header. Defaults to the host and port.
    package var authority: String?
    /// `https` if `configureTransport` adds TLS, otherwise `http`.
    package var scheme = "http"
    package var userAgent = "regdns-grpc"
    /// Adds handlers such as TLS in front of HTTP/2. Called on the connection's event loop. An error that they fire
    /// through `errorCaught` closes the connection and becomes the status message.
    package var configureTransport: (@Sendable (any Channel) throws -> Void)?
    /// Called once with the reason when an established connection closes.
    package var onClose: (@Sendable (GRPCStatus) -> Void)?

    package init() {}
}

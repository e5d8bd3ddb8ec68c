/// The limits and timeouts of a gRPC server's connections.
package struct GRPCServerConfiguration: Sendable {
    /// The maximum size of a request message, in bytes. The default of 2 MiB matches etcd.
    package var maxMessageBytes = 2_097_152
    /// The maximum number of concurrent streams per connection.
    package var maxStreams = 4096
    /// The maximum header list size of a request, as defined by HTTP/2.
    package var headerBytesMax = 16_384
    /// The high and low watermarks for a call's unsent bytes, at which its stream becomes unwritable and writable
    /// again.
    package var unsentBytesHigh = 65_536
    package var unsentBytesLow = 16_384
    /// The maximum memory for requests and responses per connection, in bytes.
    package var maxConnectionBytes = 67_108_864
    /// The time allowed for a complete request to arrive, from its first byte.
    package var receivingDeadline: Duration = .seconds(30)
    /// How long a client may go without reading any pending response data.
    package var sendingDeadline: Duration = .seconds(30)
    /// How long a connection without calls may stay idle.
    package var idleDeadline: Duration = .seconds(300)
    /// How long a client with calls in flight may be silent before it is pinged. It must then respond within
    /// `keepaliveDeadline`.
    package var keepaliveInterval: Duration = .seconds(120)
    package var keepaliveDeadline: Duration = .seconds(20)
    /// How often timeouts are checked.
    package var checkInterval: Duration = .seconds(5)
    /// The burst size and rate for control frames (PING, SETTINGS, PRIORITY, WINDOW_UPDATE) and tiny DATA frames,
    /// beyond the allowance that responses earn.
    package var maxControlFrames = 1000
    package var controlFramesPerSecond = 100
    /// The maximum number of RST_STREAM frames in ten seconds.
    package var maxResets = 2000
    /// The status that streaming calls end with when the server shuts down.
    package var drainStatus = GRPCStatus(.unavailable, "etcdserver: server stopped")

    package init() {}
}

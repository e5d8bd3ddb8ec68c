/// Bounds of a listener. Each is counted by `HTTPCounters` when it is reached.
package struct HTTPLimits: Sendable {
    /// Open connections of all addresses together; more are refused (`RequestFault.tooManyConnections`).
    package var connections = 4096
    /// Octets of one field of a head, or of its target.
    package var headerFieldBytes = 16 << 10
    /// Octets of all fields together.
    package var headerBytes = 32 << 10
    package var headerFields = 100
    /// Octets of a body.
    package var bodyBytes = 1 << 20
    /// Overrides `bodyBytes` for requests with these paths.
    package var bodyBytesByPath: [Substring: Int] = [:]
    /// Octets of bodies and unsent answers that all connections together may hold.
    package var heldBytes = 256 << 20
    /// Octets of the bodies that the requests of one HTTP/2 connection may hold of these.
    package var connectionBodyBytes = 64 << 20
    /// The same of its long answers.
    package var connectionAnswerBytes = 64 << 20
    /// Handshakes of TLS under way at once; more connections are closed.
    package var handshakes = 1024
    /// From the opening of a connection to the end of its handshake of TLS.
    package var handshakeTimeout: Duration = .seconds(10)
    /// For a connection to show which protocol it speaks.
    package var undecidedTimeout: Duration = .seconds(5)
    /// From the opening of a connection, or the first octet of a further request, to a whole head.
    package var headTimeout: Duration = .seconds(10)
    /// From a head to the end of its body.
    package var bodyTimeout: Duration = .seconds(20)
    /// Between the requests of a connection.
    package var idleTimeout: Duration = .seconds(75)
    /// For a client to take the next piece of an answer (256 KiB).
    package var writeTimeout: Duration = .seconds(30)
    /// How long a question for the server's health may stay without an answer, before the listener looks whether the
    /// server hangs.
    package var healthTime: Duration = .seconds(1)
    /// How long a connection that is being closed is read on, so that its last answer is not lost to a reset.
    package var lingerTimeout: Duration = .seconds(2)
    /// How long requests under way may take after the server was told to stop.
    package var drainTimeout: Duration = .seconds(10)

    package init() {}

    func bodyLimit(of call: HTTPCall?) -> Int { call.flatMap { bodyBytesByPath[$0.path] } ?? bodyBytes }
}

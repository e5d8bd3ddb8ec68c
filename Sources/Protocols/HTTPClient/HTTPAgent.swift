import NIOCore
package import NIOHTTP1
import Synchronization
package import TLS

/// An HTTP/1.1 client for one server, with a connection pool.
///
/// Each request in flight has its own connection, so callers limit connections by limiting concurrency. A
/// non-idempotent request always uses a new connection, because if a pooled one closed there would be no way to know
/// whether the server had processed it. An idempotent request that fails on a pooled connection is retried once.
package final class HTTPAgent: Sendable {
    package struct Settings: Sendable {
        /// The maximum number of idle pooled connections; 0 disables pooling. `idleTimeout` is their idle timeout.
        package var maxIdleConnections: Int
        package var idleTimeout: Duration
        /// The maximum number of redirects to follow, for GET and HEAD only. After that, the redirect itself is
        /// returned.
        package var maxRedirects: Int
        /// The maximum size of a buffered response body, in bytes.
        package var maxBodyBytes: Int

        package init(
            maxIdleConnections: Int = 4, idleTimeout: Duration = .seconds(30), maxRedirects: Int = 0,
            maxBodyBytes: Int = 256 << 20
        ) {
            self.maxIdleConnections = maxIdleConnections
            self.idleTimeout = idleTimeout
            self.maxRedirects = maxRedirects
            self.maxBodyBytes = maxBodyBytes
        }
    }

    /// Cumulative counters for this client.
    package struct Counts: Hashable, Sendable {
        package var requests = 0
        /// Requests that ended without a complete response.
        package var failures = 0
        package var connections = 0
        /// Requests sent on a pooled connection. `repeats` counts those retried because it had closed.
        package var reuses = 0
        package var repeats = 0
        package var redirects = 0
    }

    package let origin: HTTPOrigin
    /// The server's address and TLS settings.
    private let server: HTTPDestination
    private let settings: Settings
    private let pool: ConnectionPool
    private let counters = Mutex(Counts())

    /// - Parameters:
    ///   - tls: The TLS configuration for `https`. It should offer `http/1.1` through ALPN.
    ///   - serverName: The name to verify the certificate against, if it is not the host of `origin`.
    package init(
        _ origin: HTTPOrigin, tls: ClientTLS? = nil, serverName: String? = nil, settings: Settings = Settings()
    ) {
        self.origin = origin
        self.settings = settings
        server = HTTPDestination(origin: origin, tls: tls, serverName: serverName)
        pool = ConnectionPool(max: settings.maxIdleConnections, idleTimeout: settings.idleTimeout)
    }

    deinit { pool.close() }

    package var counts: Counts { counters.withLock { $0 } }
    /// The number of idle connections in the pool.
    package var idleConnections: Int { pool.count }

    // MARK: Requests

    /// Sends a request and buffers the whole response.
    package func send(_ request: HTTPRequest) async throws(HTTPRequestError) -> HTTPReply {
        var (head, body) = try await open(request)
        defer { body.finish() }
        var bytes: [UInt8] = []
        while let chunk = try await body.next() {
            guard bytes.count + chunk.readableBytes <= settings.maxBodyBytes else {
                throw failure(.tooLong(settings.maxBodyBytes), request)
            }
            bytes.append(contentsOf: chunk.readableBytesView)
        }
        return HTTPReply(status: Int(head.status.code), headers: head.headers, body: bytes)
    }

    /// Sends a request and streams the response to `consume`, with backpressure. If `consume` returns before the end
    /// of the response, the connection is closed.
    package func stream<Result>(
        _ request: HTTPRequest, _ consume: (HTTPResponseHead, inout HTTPBody) async throws -> Result
    ) async throws -> Result {
        var (head, body) = try await open(request)
        defer { body.finish() }
        return try await consume(head, &body)
    }

    /// Sends a request and returns the response head and a streaming body. The caller must call `finish` on the body
    /// when done.
    package func open(_ request: HTTPRequest) async throws(HTTPRequestError) -> (HTTPResponseHead, HTTPBody) {
        counters.withLock { $0.requests += 1 }
        let deadline = request.timeouts.total.map { NIODeadline.now() + TimeAmount($0) }
        do {
            return try await sendFollowingRedirects(request, until: deadline)
        } catch {
            throw failure(error, request)
        }
    }

    private func failure(_ transportError: HTTPTransportError, _ request: HTTPRequest) -> HTTPRequestError {
        counters.withLock { $0.failures += 1 }
        return HTTPRequestError(transportError, origin, request)
    }

    /// Sends a request and follows its redirects. `deadline` is the deadline for all of them together.
    private func sendFollowingRedirects(
        _ request: HTTPRequest, until deadline: NIODeadline?
    ) async throws(HTTPTransportError) -> (HTTPResponseHead, HTTPBody) {
        var (destination, next, redirectCount) = (server, request, 0)
        while true {
            let (head, connection) = try await exchange(next, destination, until: deadline)
            do {
                guard redirectCount < settings.maxRedirects,
                    let redirect = try Redirect(head, of: next, from: destination)
                else {
                    return (head, HTTPBody(connection) { self.failure($0, request) })
                }
                (destination, next) = (redirect.way, redirect.request)
            } catch {
                connection.close()
                throw error
            }
            redirectCount += 1
            counters.withLock { $0.redirects += 1 }
            connection.finish()
        }
    }

    /// Sends one request on a pooled or new connection, and waits for the response head.
    private func exchange(
        _ request: HTTPRequest, _ destination: HTTPDestination, until deadline: NIODeadline?
    ) async throws(HTTPTransportError) -> (HTTPResponseHead, HTTPConnection) {
        // Connections to redirect targets are not pooled.
        let pool = destination.origin == origin && settings.maxIdleConnections > 0 ? pool : nil
        let head = try request.head(for: destination.origin, keepAlive: pool != nil)
        if request.isIdempotent, let connection = pool?.take() {
            counters.withLock { $0.reuses += 1 }
            do {
                return (
                    try await connection.begin(head, request.body, request.timeouts, until: deadline, pool: pool),
                    connection
                )
            } catch {
                guard error.kind == .connection else { throw error }
                counters.withLock { $0.repeats += 1 }
            }
        }
        let connection = try await connect(destination, request.timeouts, until: deadline)
        counters.withLock { $0.connections += 1 }
        return (
            try await connection.begin(head, request.body, request.timeouts, until: deadline, pool: pool), connection
        )
    }

    private func connect(
        _ destination: HTTPDestination, _ timeouts: HTTPTimeouts, until deadline: NIODeadline?
    ) async throws(HTTPTransportError) -> HTTPConnection {
        guard let deadline, let total = timeouts.total else {
            return try await HTTPConnection(destination, within: timeouts.connection)
        }
        let remaining = Duration(deadline - .now())
        guard remaining < timeouts.connection else {
            return try await HTTPConnection(destination, within: timeouts.connection)
        }
        do {
            return try await HTTPConnection(destination, within: max(remaining, .zero))
        } catch {
            throw deadline <= .now() ? .responseTimeout(total) : error
        }
    }
}

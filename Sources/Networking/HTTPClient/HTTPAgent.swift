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
        package var bodyMax: Int

        package init(
            maxIdleConnections: Int = 4, idleTimeout: Duration = .seconds(30), maxRedirects: Int = 0,
            bodyMax: Int = 256 << 20
        ) {
            self.maxIdleConnections = maxIdleConnections
            self.idleTimeout = idleTimeout
            self.maxRedirects = maxRedirects
            self.bodyMax = bodyMax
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
    private let way: HTTPDestination
    private let settings: Settings
    private let kept: ConnectionPool
    private let counted = Mutex(Counts())

    /// - Parameters:
    ///   - tls: The TLS configuration for `https`. It should offer `http/1.1` through ALPN.
    ///   - serverName: The name to verify the certificate against, if it is not the host of `origin`.
    package init(
        _ origin: HTTPOrigin, tls: ClientTLS? = nil, serverName: String? = nil, settings: Settings = Settings()
    ) {
        self.origin = origin
        self.settings = settings
        way = HTTPDestination(origin: origin, tls: tls, serverName: serverName)
        kept = ConnectionPool(max: settings.maxIdleConnections, time: settings.idleTimeout)
    }

    deinit { kept.close() }

    package var counts: Counts { counted.withLock { $0 } }
    /// The number of idle connections in the pool.
    package var idleConnections: Int { kept.count }

    // MARK: Requests

    /// Sends a request and buffers the whole response.
    package func send(_ request: HTTPRequest) async throws(HTTPRequestError) -> HTTPReply {
        var (head, body) = try await open(request)
        defer { body.finish() }
        var bytes: [UInt8] = []
        while let piece = try await body.next() {
            guard bytes.count + piece.readableBytes <= settings.bodyMax else {
                throw failure(.tooLong(settings.bodyMax), request)
            }
            bytes.append(contentsOf: piece.readableBytesView)
        }
        return HTTPReply(status: Int(head.status.code), headers: head.headers, body: bytes)
    }

    /// Sends a request and streams the response to `take`, with backpressure. If `take` returns before the end of the
    /// response, the connection is closed.
    package func stream<Result>(
        _ request: HTTPRequest, _ take: (HTTPResponseHead, inout HTTPBody) async throws -> Result
    ) async throws -> Result {
        var (head, body) = try await open(request)
        defer { body.finish() }
        return try await take(head, &body)
    }

    /// Sends a request and returns the response head and a streaming body. The caller must call `finish` on the body
    /// when done.
    package func open(_ request: HTTPRequest) async throws(HTTPRequestError) -> (HTTPResponseHead, HTTPBody) {
        counted.withLock { $0.requests += 1 }
        let end = request.waits.whole.map { NIODeadline.now() + TimeAmount($0) }
        do {
            return try await follow(request, until: end)
        } catch {
            throw failure(error, request)
        }
    }

    private func failure(_ fault: HTTPTransportError, _ request: HTTPRequest) -> HTTPRequestError {
        counted.withLock { $0.failures += 1 }
        return HTTPRequestError(fault, origin, request)
    }

    private func follow(
        _ request: HTTPRequest, until end: NIODeadline?
    ) async throws(HTTPTransportError) -> (HTTPResponseHead, HTTPBody) {
        var (place, next, followed) = (way, request, 0)
        while true {
            let (head, connection) = try await exchange(next, place, until: end)
            do {
                guard followed < settings.maxRedirects, let redirect = try Redirect(head, of: next, from: place) else {
                    return (head, HTTPBody(connection) { self.failure($0, request) })
                }
                (place, next) = (redirect.way, redirect.request)
            } catch {
                connection.close()
                throw error
            }
            followed += 1
            counted.withLock { $0.redirects += 1 }
            connection.finish()
        }
    }

    private func exchange(
        _ request: HTTPRequest, _ place: HTTPDestination, until end: NIODeadline?
    ) async throws(HTTPTransportError) -> (HTTPResponseHead, HTTPConnection) {
        // Connections to redirect targets are not pooled.
        let kept = place.origin == origin && settings.maxIdleConnections > 0 ? kept : nil
        let head = try request.head(for: place.origin, keepsAlive: kept != nil)
        if request.isIdempotent, let connection = kept?.take() {
            counted.withLock { $0.reuses += 1 }
            do {
                return (
                    try await connection.begin(head, request.body, request.waits, until: end, kept: kept), connection
                )
            } catch {
                guard error.kind == .connection else { throw error }
                counted.withLock { $0.repeats += 1 }
            }
        }
        let connection = try await connect(place, request.waits, until: end)
        counted.withLock { $0.connections += 1 }
        return (try await connection.begin(head, request.body, request.waits, until: end, kept: kept), connection)
    }

    private func connect(
        _ place: HTTPDestination, _ waits: HTTPTimeouts, until end: NIODeadline?
    ) async throws(HTTPTransportError) -> HTTPConnection {
        guard let end, let whole = waits.whole else {
            return try await HTTPConnection(place, within: waits.connection)
        }
        let left = Duration(end - .now())
        guard left < waits.connection else { return try await HTTPConnection(place, within: waits.connection) }
        do {
            return try await HTTPConnection(place, within: max(left, .zero))
        } catch {
            throw end <= .now() ? .late(whole) : error
        }
    }
}

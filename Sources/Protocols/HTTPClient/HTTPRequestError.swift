import NIOCore
import NIOHTTP1
import NIOPosix
package import TLS

/// An error for a request that got no response, or an incomplete one.
package struct HTTPRequestError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The request is invalid and was not sent.
        case request
        /// The connection could not be established, or was lost.
        case connection
        /// A timeout of length `limit` expired.
        case time(limit: Duration)
        /// The response is not valid HTTP or exceeds a limit.
        case reply
        /// The calling task was cancelled.
        case cancelled
    }

    package let server: HTTPOrigin
    /// The method and path. The query is omitted because it may contain secrets.
    package let request: String
    package let kind: Kind
    /// The reason, phrased to follow the server's name: `refused the connection`.
    package let why: String
    /// Set if the TLS handshake failed for a common reason.
    package let tlsCause: TLSFailureCause?

    init(_ transportError: HTTPTransportError, _ server: HTTPOrigin, _ request: HTTPRequest) {
        self.server = server
        self.request = "\(request.method.rawValue) \(request.target.prefix { $0 != "?" }.prefix(200))"
        kind = transportError.kind
        why = transportError.why
        tlsCause = transportError.tlsCause
    }

    package var description: String { "\(server) \(why) (\(request))" }
}

/// An `HTTPRequestError` without the server and request, for internal use.
struct HTTPTransportError: Error, Hashable {
    let kind: HTTPRequestError.Kind
    let why: String
    private(set) var tlsCause: TLSFailureCause?

    init(_ kind: HTTPRequestError.Kind, _ why: String) {
        self.kind = kind
        self.why = why
    }

    static let cancelled = HTTPTransportError(.cancelled, "had not responded when the request was cancelled")
    static let closed = HTTPTransportError(.connection, "closed the connection")
    static let truncated = HTTPTransportError(.connection, "closed the connection before the response was complete")

    static let connectTimeout = HTTPTransportError(.connection, "did not accept the connection in time")

    static func responseTimeout(_ limit: Duration) -> HTTPTransportError {
        HTTPTransportError(.time(limit: limit), "did not respond within \(limit)")
    }

    static func readTimeout(_ limit: Duration) -> HTTPTransportError {
        HTTPTransportError(.time(limit: limit), "sent nothing for \(limit) in the middle of the response")
    }

    static func tooLong(_ max: Int) -> HTTPTransportError {
        HTTPTransportError(.reply, "sent a response of more than \(max) bytes")
    }

    /// Converts an error from SwiftNIO or TLS.
    init(_ error: any Error) {
        switch error {
        case let transportError as HTTPTransportError: self = transportError
        case is CancellationError: self = .cancelled
        case HTTPParserError.invalidEOFState: self = .truncated
        case HTTPParserError.headerOverflow: self.init(.reply, "sent too many response headers")
        case is HTTPParserError, is NIOHTTPDecoderError: self.init(.reply, "does not speak HTTP")
        case let error as NIOConnectionError: self.init(.connection, Self.reason(for: error))
        case let error as IOError: self.init(.connection, Self.reason(for: error))
        case ChannelError.connectTimeout: self = .connectTimeout
        case is ChannelError: self = .closed
        // TLS errors already describe what is wrong with which certificate.
        default:
            self.init(.connection, "cannot be reached: \(error)")
            tlsCause = TLSFailureCause(of: error)
        }
    }

    private static func reason(for error: NIOConnectionError) -> String {
        if error.dnsAError != nil || error.dnsAAAAError != nil, error.connectionErrors.isEmpty {
            return "cannot be resolved"
        }
        return error.connectionErrors.first.map { HTTPTransportError($0.error).why } ?? "cannot be reached"
    }

    private static func reason(for error: IOError) -> String {
        // Linux errno values, in order: ENOENT, EACCES, ECONNREFUSED, ECONNRESET, EPIPE, ENETUNREACH, EHOSTUNREACH.
        switch error.errnoCode {
        case 2: "cannot be reached: no such socket"
        case 13: "cannot be reached: permission denied"
        case 111: "refused the connection"
        case 104, 32: "closed the connection"
        case 101, 113: "cannot be reached: no route to host"
        default: "cannot be reached (error \(error.errnoCode))"
        }
    }
}

import NIOCore
import NIOHTTP1
import NIOPosix
package import TLS

/// Why there is no reply, or no whole one.
package struct HTTPFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The request cannot be sent as it is.
        case request
        /// There is no connection to the server, or it broke off.
        case connection
        /// The time for something was over; `limit` is that time.
        case time(limit: Duration)
        /// What came is no HTTP, or more than allowed.
        case reply
        /// The task that asked was cancelled.
        case cancelled
    }

    package let server: HTTPOrigin
    /// Method and path; a query may hold secrets.
    package let request: String
    package let kind: Kind
    /// Goes on after the server's name: `refuses the connection`.
    package let why: String
    /// Set if the TLS handshake failed for a common reason.
    package let tlsCause: TLSFailureCause?

    init(_ fault: HTTPFault, _ server: HTTPOrigin, _ request: HTTPRequest) {
        self.server = server
        self.request = "\(request.method.rawValue) \(request.target.prefix { $0 != "?" }.prefix(200))"
        kind = fault.kind
        why = fault.why
        tlsCause = fault.tlsCause
    }

    package var description: String { "\(server) \(why) (\(request))" }
}

/// A failure, before it is said whom it concerns.
struct HTTPFault: Error, Hashable {
    let kind: HTTPFailure.Kind
    let why: String
    private(set) var tlsCause: TLSFailureCause?

    init(_ kind: HTTPFailure.Kind, _ why: String) {
        self.kind = kind
        self.why = why
    }

    static let cancelled = HTTPFault(.cancelled, "had not responded when the request was cancelled")
    static let closed = HTTPFault(.connection, "closed the connection")
    static let cut = HTTPFault(.connection, "closed the connection before the response was complete")

    static let unconnected = HTTPFault(.connection, "did not accept the connection in time")

    static func late(_ limit: Duration) -> HTTPFault {
        HTTPFault(.time(limit: limit), "did not respond within \(limit)")
    }

    static func silent(_ limit: Duration) -> HTTPFault {
        HTTPFault(.time(limit: limit), "sent nothing for \(limit) in the middle of the response")
    }

    static func tooLong(_ max: Int) -> HTTPFault { HTTPFault(.reply, "sent a response of more than \(max) bytes") }

    /// What the parts below say.
    init(_ error: any Error) {
        switch error {
        case let fault as HTTPFault: self = fault
        case is CancellationError: self = .cancelled
        case HTTPParserError.invalidEOFState: self = .cut
        case HTTPParserError.headerOverflow: self.init(.reply, "sent too many response headers")
        case is HTTPParserError, is NIOHTTPDecoderError: self.init(.reply, "does not speak HTTP")
        case let error as NIOConnectionError: self.init(.connection, Self.words(error))
        case let error as IOError: self.init(.connection, Self.words(error))
        case ChannelError.connectTimeout: self = .unconnected
        case is ChannelError: self = .closed
        // TLS tells operators what is wrong with which certificate.
        default:
            self.init(.connection, "cannot be reached: \(error)")
            tlsCause = TLSFailureCause(of: error)
        }
    }

    private static func words(_ error: NIOConnectionError) -> String {
        if error.dnsAError != nil || error.dnsAAAAError != nil, error.connectionErrors.isEmpty {
            return "cannot be resolved"
        }
        return error.connectionErrors.first.map { HTTPFault($0.error).why } ?? "cannot be reached"
    }

    private static func words(_ error: IOError) -> String {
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

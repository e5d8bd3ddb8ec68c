package import TLS

/// An error from a call to the registry.
public struct RegdnsError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The kind of error. More codes may be added, so a `switch` needs a `default`.
    public struct Code: Hashable, Sendable, CustomStringConvertible {
        /// The code's name, for logs.
        public let description: String

        private init(_ name: String) { description = name }

        /// No server is reachable or available.
        public static let unreachable = Code("unreachable")
        /// The token is missing or was rejected.
        public static let unauthorized = Code("unauthorized")
        /// The instance no longer exists and must be registered again.
        public static let gone = Code("gone")
        /// The server rejected the request; `why` has the reason.
        public static let refused = Code("refused")
        /// A server URL is invalid.
        public static let badAddress = Code("bad address")
        /// The token, the namespace or a certificate is invalid.
        public static let badSettings = Code("bad settings")
        /// The calling task was cancelled.
        public static let cancelled = Code("cancelled")
    }

    /// The kind of error.
    public let code: Code
    /// The URLs of the servers that were tried.
    public let servers: [String]
    /// What went wrong, in a form that follows the name of the server: `refused the connection`.
    public let why: String
    /// The HTTP status of the response (RFC 9110 §15), or nil if there was none.
    public let status: Int?
    /// Set if the client and the server disagree about TLS.
    package var tlsCause: TLSFailureCause?
    /// Whether the server runs an earlier release that lacks the requested feature.
    package var needsServerUpgrade = false

    package init(_ code: Code, servers: [String], why: String, status: Int? = nil) {
        self.code = code
        self.servers = servers
        self.why = why
        self.status = status
    }

    /// The server or servers involved, as the start of an error message.
    package var subject: String {
        servers.count > 1 ? "all \(servers.count) servers" : servers.first.map { "server \($0)" } ?? "client"
    }

    /// A one-line description of the error.
    public var description: String { "\(subject): \(why)" }
}

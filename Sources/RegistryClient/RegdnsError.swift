package import TLS

/// Why a call to the registry came to nothing.
public struct RegdnsError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What kind of failure it is. More may come: a `switch` needs a `default`.
    public struct Code: Hashable, Sendable, CustomStringConvertible {
        /// Its name, for logs.
        public let description: String

        private init(_ name: String) { description = name }

        /// No server answers, or none is able to.
        public static let unreachable = Code("unreachable")
        /// The server does not take the token, or wants one.
        public static let unauthorized = Code("unauthorized")
        /// There is no such registration any more: register again.
        public static let gone = Code("gone")
        /// The server refuses what was asked for; `why` has its reason.
        public static let refused = Code("refused")
        /// The address of a server is none.
        public static let badAddress = Code("bad address")
        /// The token or a certificate cannot be used.
        public static let badSettings = Code("bad settings")
        /// The task that asked was cancelled.
        public static let cancelled = Code("cancelled")
    }

    /// What kind of failure it is.
    public let code: Code
    /// Whom it concerns: the URLs of the servers that were asked.
    public let servers: [String]
    /// What went wrong, in a form that follows the name of the server: `refused the connection`.
    public let why: String
    /// The status of the server's answer (RFC 9110 §15); nil without one.
    public let status: Int?
    /// Set if the client and the server disagree about TLS.
    package var tlsCause: TLSFailureCause?

    package init(_ code: Code, servers: [String], why: String, status: Int? = nil) {
        self.code = code
        self.servers = servers
        self.why = why
        self.status = status
    }

    /// Whom it concerns, in words.
    package var subject: String {
        servers.count > 1 ? "all \(servers.count) servers" : servers.first.map { "server \($0)" } ?? "client"
    }

    /// The failure in one line.
    public var description: String { "\(subject): \(why)" }
}

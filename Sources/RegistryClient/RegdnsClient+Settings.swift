import TLS

extension RegdnsClient {
    /// What can be chosen of a client.
    public struct Settings: Sendable {
        /// The namespace to use with the operator token; nil selects the token's own namespace, or `default` for the
        /// operator token. With any other token, the server rejects a namespace that is not the token's own.
        public var namespace: String?
        /// For servers with `https`.
        public var certificates = Certificates()
        /// How long a call may take, from connecting to the end of the answer. Where there are other servers to ask,
        /// one has five seconds.
        public var deadline: Duration = .seconds(30)
        /// Connections to one server at a time, besides one for each `changes`. Further calls wait for one; heartbeats
        /// take three quarters of them at most.
        public var connections = 16
        /// Hears what the client does by itself, like turning to another server: write it to your log.
        public var report: @Sendable (RegdnsNotice) -> Void = { _ in }
        /// By which heartbeats and pauses are timed.
        public var clock: any Clock<Duration> = ContinuousClock()

        /// The usual ones.
        public init() {}
    }

    /// Certificates as PEM texts, for servers with `https`.
    public struct Certificates: Sendable {
        /// Authorities that the server's certificate has to come from; nil: those of the system.
        public var authorities: String?
        /// Shown to servers that ask for one, with those between it and its authority.
        public var certificate: String?
        /// The private key of `certificate`.
        public var key: String?

        /// - Parameters:
        ///   - authorities: that the server's certificate has to come from; nil: those of the system.
        ///   - certificate: shown to servers that ask for one.
        ///   - key: the private key of `certificate`.
        public init(authorities: String? = nil, certificate: String? = nil, key: String? = nil) {
            self.authorities = authorities
            self.certificate = certificate
            self.key = key
        }

        func clientTLS() throws(RegdnsError) -> ClientTLS {
            func octets(_ text: String?) -> [UInt8]? { text.map { Array($0.utf8) } }
            let parts = TLSParts(
                authorities: octets(authorities), certificate: octets(certificate), key: octets(key))
            do {
                return try ClientTLS(parts, protocols: ["http/1.1"])
            } catch {
                let why = "certificates.\(error.part) \(error.why); expected \(error.expected)"
                throw RegdnsError(.badSettings, servers: [], why: why)
            }
        }
    }
}

/// A clock without its type.
struct Timekeeper: Sendable {
    /// The time since the client was made.
    let now: @Sendable () -> Duration
    /// Returns after so long; false when the task is cancelled before.
    let sleep: @Sendable (Duration) async -> Bool

    init(_ clock: some Clock<Duration>) {
        let start = clock.now
        now = { start.duration(to: clock.now) }
        sleep = { duration in (try? await clock.sleep(for: duration)) != nil }
    }
}

import TLS

extension RegdnsClient {
    /// The client's configuration.
    public struct Settings: Sendable {
        /// The namespace to use with the operator token; nil selects the token's own namespace, or `default` for the
        /// operator token. With any other token, the server rejects a namespace that is not the token's own.
        public var namespace: String?
        /// Returns the current token. It is called after a server has rejected the previous one, and never twice at
        /// once. If the token differs, the request is repeated with it. It must not use this client.
        public var renewToken: (@Sendable () async throws -> String)?
        /// The certificates for `https` servers.
        public var certificates = Certificates()
        /// The timeout for a request, from connecting to the end of the response. It is capped at five seconds while
        /// other servers remain to be tried.
        public var timeout: Duration = .seconds(30)
        /// The maximum number of concurrent connections per server, not counting one for each `changes` iterator.
        /// Further calls wait. Heartbeats use at most three quarters of them.
        public var maxConnections = 16
        /// Called for automatic actions such as failover, so that you can log them.
        public var onNotice: @Sendable (RegdnsNotice) -> Void = { _ in }
        /// The clock used for heartbeats and backoff.
        public var clock: any Clock<Duration> = ContinuousClock()

        /// Creates the default settings.
        public init() {}
    }

    /// PEM-encoded certificates for `https` servers.
    public struct Certificates: Sendable {
        /// The CA bundle for verifying the server, or nil for the system trust store.
        public var authorities: String?
        /// The client certificate, followed by any intermediate certificates.
        public var certificate: String?
        /// The private key of `certificate`.
        public var key: String?

        /// - Parameters:
        ///   - authorities: The CA bundle for verifying the server, or nil for the system trust store.
        ///   - certificate: The client certificate, for servers that request one.
        ///   - key: The private key of `certificate`.
        public init(authorities: String? = nil, certificate: String? = nil, key: String? = nil) {
            self.authorities = authorities
            self.certificate = certificate
            self.key = key
        }

        func clientTLS() throws(RegdnsError) -> ClientTLS {
            func bytes(_ text: String?) -> [UInt8]? { text.map { Array($0.utf8) } }
            let parts = TLSMaterial(
                authorities: bytes(authorities), certificate: bytes(certificate), key: bytes(key))
            do {
                return try ClientTLS(parts, protocols: ["http/1.1"])
            } catch {
                let why = "certificates.\(error.part) \(error.why); expected \(error.expected)"
                throw RegdnsError(.badSettings, servers: [], why: why)
            }
        }
    }
}

/// A type-erased clock.
struct AnyClock: Sendable {
    /// Returns the time since the client was created.
    let now: @Sendable () -> Duration
    /// Sleeps for a duration. Returns false if the task is cancelled first.
    let sleep: @Sendable (Duration) async -> Bool

    init(_ clock: some Clock<Duration>) {
        let start = clock.now
        now = { start.duration(to: clock.now) }
        sleep = { duration in (try? await clock.sleep(for: duration)) != nil }
    }
}

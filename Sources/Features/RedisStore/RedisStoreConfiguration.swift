package import RESP
package import RegistryStore

/// The Redis connection settings and the mirror's timings.
package struct RedisStoreConfiguration: Sendable {
    package var server: RESPConfiguration
    /// Derives the DNS host and port from an endpoint. The host is `none` if the endpoint has none.
    package var address: @Sendable (_ endpoint: String) -> (host: ServiceHost, port: Int)
    package var timings = RedisTimings()
    /// The maximum DNS TTL, in seconds, while the mirror is out of sync.
    package var staleAnswerSeconds: UInt32 = 30

    package init(
        server: RESPConfiguration, address: @escaping @Sendable (_ endpoint: String) -> (host: ServiceHost, port: Int)
    ) {
        self.server = server
        self.address = address
    }
}

/// The follower's polling intervals, in milliseconds.
package struct RedisTimings: Sendable {
    /// The interval between checks for keyspace events and passed deadlines.
    package var tick: Int64 = 50
    /// The interval between full scans while no `set` events arrive.
    package var scan: Int64 = 2_000
    /// The interval between full scans while `set` events arrive.
    package var scanWithEvents: Int64 = 30_000

    package init() {}
}

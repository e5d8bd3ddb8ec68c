import Basics
package import GRPC
package import NIOCore
package import RegistryStore

/// The etcd cluster's endpoints and credentials, and the keys to mirror.
package struct EtcdStoreConfiguration: Sendable {
    /// A member's client address.
    package struct Endpoint: Hashable, Sendable, CustomStringConvertible {
        package var host: String
        package var port: Int
        /// Whether the endpoint uses TLS.
        package var isSecure: Bool

        package init(host: String, port: Int, isSecure: Bool = false) {
            self.host = host
            self.port = port
            self.isSecure = isSecure
        }

        package var description: String { HostPort.text(host, port) }
    }

    /// The endpoints, which are tried in random order. Must not be empty.
    package var endpoints: [Endpoint]
    /// The prefix of the keys to mirror and write, such as `/skydns/`. Empty for all keys.
    package var prefix: [UInt8]
    /// The ranges under `prefix` that belong to other namespaces. They must not overlap.
    package var keyMappings: [MirrorKeyMapping] = []
    /// The key prefix for non-default tenants, such as `/skydns/_regdns/tenants/`. If nil, their keys are not mirrored
    /// and their writes are rejected.
    package var tenants: [UInt8]?
    /// The key that a transaction puts if it would otherwise look like the expiry of a lease.
    package var deleteMark: [UInt8]?
    /// The ranges under `prefix` that are not mirrored.
    package var skippedRanges: [KeyRange] = []
    /// Whether `proxyRoutes` are used.
    package var proxiesCalls = true
    /// Whether to restore leases after an outage. Turn it off for a mirror that only some nodes run, which cannot
    /// tell an outage from the loss of its own link.
    package var recoversLeases = true
    /// The maximum number of keys to mirror. `maxBytes` limits the size of their keys and values. A cluster that
    /// exceeds either limit is not mirrored.
    package var maxKeys = Int.max
    package var maxBytes = Int.max
    /// Nil if the cluster does not require authentication.
    package var credentials: Credentials?
    package var timings = FollowerTimings()
    /// The timeout of each write. After a timeout, the write's outcome is unknown.
    package var writeDeadline: Duration = .seconds(3)
    /// The maximum DNS TTL, in seconds, while the mirror is out of sync.
    package var staleAnswerSeconds: UInt32 = 30
    /// The gRPC client settings, except for TLS.
    package var client: GRPCClientConfiguration
    /// Adds TLS to a connection to `host`. Called on the connection's event loop.
    package var secure: @Sendable (any Channel, _ host: String) throws -> Void = { _, _ in throw NoTLS() }

    private struct NoTLS: Error, CustomStringConvertible {
        var description: String { "TLS is not configured" }
    }

    /// Returns the tenants' key prefix. It is under `_regdns`, which v2 listings hide and which is not part of any
    /// domain that SkyDNS or CoreDNS serves.
    package static func tenants(below prefix: [UInt8]) -> [UInt8] { prefix + Array("_regdns/tenants/".utf8) }

    /// Returns the key for `deleteMark`, which is a health record of the default tenant.
    package static func deleteMark(below prefix: [UInt8]) -> [UInt8]? {
        ClusterKeyMapping(range: KeyRange(prefix: prefix), tenants: tenants(below: prefix))
            .remote(Namespace.default.with(.health), Array("deleted".utf8))
    }

    package struct Credentials: Sendable {
        package var user: String
        package var password: String

        package init(user: String, password: String) {
            self.user = user
            self.password = password
        }
    }

    package init(endpoints: [Endpoint], prefix: [UInt8], credentials: Credentials? = nil) {
        self.endpoints = endpoints
        self.prefix = prefix
        self.credentials = credentials
        client = GRPCClientConfiguration()
        // This limits one page of a list. A larger page is requested again with half as many keys.
        client.maxMessageBytes = 64 << 20
        client.maxCalls = 10_000
    }

    /// Returns the client configuration for an endpoint, with TLS if it needs it.
    func client(for endpoint: Endpoint) -> GRPCClientConfiguration {
        var client = client
        // A write that has timed out must not arrive after a later one, which may go through another node.
        client.deliveryTimeout = writeDeadline * 0.8
        guard endpoint.isSecure else { return client }
        client.scheme = "https"
        client.configureTransport = { [plain = client.configureTransport, secure] channel in
            try plain?(channel)
            try secure(channel, endpoint.host)
        }
        return client
    }
}

package import Basics
package import NIOCore

/// The addresses, credentials, timeouts and limits of a Redis client.
package struct RESPConfiguration: Sendable {
    package struct Server: Hashable, Sendable, CustomStringConvertible {
        package var host: String
        package var port: Int

        package init(host: String, port: Int) {
            self.host = host
            self.port = port
        }

        package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
    }

    package enum Topology: Hashable, Sendable {
        /// Servers to try in rotation, starting at a random one.
        case servers([Server])
        /// Sentinels that monitor the master of this name.
        case sentinels([Server], master: String)
    }

    package struct Credentials: Hashable, Sendable {
        /// Nil for the `default` user. Servers before Redis 6 do not accept a user name.
        package var user: String?
        package var password: String

        package init(user: String? = nil, password: String) {
            self.user = user
            self.password = password
        }
    }

    package var topology: Topology
    package var credentials: Credentials?
    /// For the Sentinels. If nil, a Sentinel that requires a password gets `credentials`.
    package var sentinelCredentials: Credentials?
    /// The database index.
    package var database = 0
    /// Adds TLS to a connection to `host`. Called on the connection's event loop. Nil for plaintext.
    package var secure: (@Sendable (any Channel, _ host: String) throws -> Void)?
    package var connectTimeout: Duration = .seconds(3)
    /// How long the server may send nothing while a reply is pending, before the connection is closed.
    package var responseTimeout: Duration = .seconds(3)
    /// How often the server is asked for its role, and each Sentinel for the master's address.
    package var pollInterval: Duration = .seconds(1)
    /// The maximum number of pending commands per connection. `maxPendingBytes` limits their total size. Further
    /// commands are rejected.
    package var maxPendingCommands = 65_536
    package var maxPendingBytes = 64 << 20
    package var limits = RESPLimits()
    /// The backoff between connection attempts.
    package var pauses = RetryBackoff()

    package init(topology: Topology, credentials: Credentials? = nil) {
        self.topology = topology
        self.credentials = credentials
    }
}

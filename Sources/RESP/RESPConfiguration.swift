package import Basics
package import NIOCore

/// Where Redis is, as whom it is asked, and for how long.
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

    package enum Place: Hashable, Sendable {
        /// Tried one after the other.
        case servers([Server])
        /// Sentinels that monitor the master of this name.
        case sentinels([Server], master: String)
    }

    package struct Credentials: Hashable, Sendable {
        /// Nil for the user `default`, whom servers before Redis 6 do not know by name.
        package var user: String?
        package var password: String

        package init(user: String? = nil, password: String) {
            self.user = user
            self.password = password
        }
    }

    package var place: Place
    package var credentials: Credentials?
    /// For the Sentinels. If nil, a Sentinel that requires a password gets `credentials`.
    package var sentinelCredentials: Credentials?
    /// The number of the database.
    package var database = 0
    /// Puts TLS in front of a connection to the host; called on the connection's event loop. Nil: no TLS.
    package var secure: (@Sendable (any Channel, _ host: String) throws -> Void)?
    package var connectTimeout: Duration = .seconds(3)
    /// For how long a server may be silent while it owes an answer; then the connection is given up.
    package var silenceMax: Duration = .seconds(3)
    /// How often the server is asked for its role, and each Sentinel for the master's address.
    package var pollInterval: Duration = .seconds(1)
    /// Commands whose answers are due on one connection, and their octets; more are refused.
    package var commandsMax = 65_536
    package var octetsMax = 64 << 20
    package var limits = RESPLimits()
    package var pauses = RetryPauses()

    package init(place: Place, credentials: Credentials? = nil) {
        self.place = place
        self.credentials = credentials
    }
}

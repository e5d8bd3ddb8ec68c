/// A drain, which takes an instance or every instance on a host out of service until it is removed.
public struct ServiceDrain: Hashable, Sendable {
    /// What is drained.
    public enum Target: Hashable, Sendable {
        /// The instance with this ID.
        case instance(String)
        /// Every current and future instance in the namespace that has this IP address or host name.
        case host(String)
    }

    /// What is drained.
    public let target: Target
    /// The reason that was given, which may be empty.
    public let reason: String
    /// When the drain began, in RFC 3339 format.
    public let since: String?

    /// Returns nil if the JSON names no target.
    ///
    /// - Parameter instance: The instance whose health contains the drain, if any.
    init?(_ json: JSONValue, of instance: String? = nil) {
        if let host = json.member("host")?.stringValue {
            target = .host(host)
        } else if let id = json.member("instance")?.stringValue ?? instance {
            target = .instance(id)
        } else {
            return nil
        }
        reason = json.text("reason")
        since = json.member("since")?.stringValue
    }

    /// The drain as the server lists it.
    package var json: JSONValue {
        let subject: (String, JSONValue) =
            switch target {
            case .instance(let id): ("instance", .string(id))
            case .host(let host): ("host", .string(host))
            }
        return .object([subject, ("reason", .string(reason))] + (since.map { [("since", .string($0))] } ?? []))
    }
}

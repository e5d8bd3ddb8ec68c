import RegistryStore

/// The protocol of an RFC 2782 name, which selects among a service's instances as a tag does.
enum EndpointProtocol: Sendable {
    case tcp, udp

    /// Returns nil if the instance has neither `_tcp` nor `_udp` names.
    init?(of instance: InstanceAttributes?) {
        switch instance?.endpointType {
        case "tcp", "http", "https": self = .tcp
        case "udp": self = .udp
        default: return nil
        }
    }
}

/// The instances of a service that one of its names selects from.
struct ServiceSubset: Hashable, Sendable {
    static let all: ServiceSubset = ServiceSubset(subdomain: "")

    /// See `SiteCopy`.
    let subdomain: String
    /// Nil for any protocol.
    var endpointProtocol: EndpointProtocol?

    func hasProtocol(of entry: Entry) -> Bool {
        endpointProtocol == nil || endpointProtocol == EndpointProtocol(of: entry.instance)
    }
}

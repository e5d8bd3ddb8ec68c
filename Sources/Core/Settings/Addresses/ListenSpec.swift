/// The value of a listener flag: an address, or `off`.
package enum ListenSpec: Hashable, Sendable, CustomStringConvertible {
    case off
    case endpoint(SocketEndpoint)

    package static func parse(_ text: String) -> ListenSpec? {
        text == "off" ? .off : SocketEndpoint.parse(text).map(ListenSpec.endpoint)
    }

    package var description: String {
        switch self {
        case .off: "off"
        case .endpoint(let endpoint): endpoint.description
        }
    }
}

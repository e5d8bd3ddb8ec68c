import Basics
import HTTPServer

/// A URL within the dashboard. It cannot point anywhere else, whatever its query contains.
struct Link: Sendable {
    enum Destination: String, CaseIterable {
        case services = "/ui/"
        case service = "/ui/service"
        case instance = "/ui/instance"
        case instances = "/ui/instances"
        case hosts = "/ui/hosts"
        case host = "/ui/host"
        case drains = "/ui/drains"
        case drain = "/ui/drain"
        case undrain = "/ui/undrain"
        case change = "/ui/change"
        case register = "/ui/register"
        case resolve = "/ui/resolve"
        case traffic = "/ui/traffic"
        case keys = "/ui/keys"
        case key = "/ui/key"
        case records = "/ui/records"
        case changes = "/ui/changes"
        case undo = "/ui/undo"
        case cluster = "/ui/cluster"
        case sources = "/ui/sources"
        case events = "/ui/events"
        case signIn = "/ui/sign-in"
        case signOut = "/ui/sign-out"
    }

    let text: String

    /// - Parameter query: The parameters. Those with nil or empty values are omitted.
    init(_ destination: Destination, _ query: KeyValuePairs<String, String?> = [:]) {
        self.init(destination, query.map { ($0.key, $0.value) })
    }

    init(_ destination: Destination, _ query: [(name: String, value: String?)]) {
        let items = query.compactMap { item in
            item.value.flatMap { $0.isEmpty ? nil : "\(Self.encode(item.name))=\(Self.encode($0))" }
        }
        text = destination.rawValue + (items.isEmpty ? "" : "?" + items.joined(separator: "&"))
    }

    /// Links to a static file.
    init(_ asset: Asset) { text = "/ui/assets/" + asset.name }

    /// Links to an element of the current page.
    init(within id: StaticString) { text = "#\(id)" }

    /// The query with its question mark; empty when there is none.
    var query: String { String(text.drop { $0 != "?" }) }

    private static func encode(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8, where: PercentText.isUnreserved), as: UTF8.self)
    }
}

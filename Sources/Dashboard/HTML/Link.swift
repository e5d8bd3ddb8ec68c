import Basics
import HTTPServer

/// A place of the dashboard. Links lead nowhere else, whatever stands in their queries.
struct Link: Sendable {
    enum Place: String, CaseIterable {
        case services = "/ui/"
        case service = "/ui/service"
        case instance = "/ui/instance"
        case change = "/ui/change"
        case register = "/ui/register"
        case resolve = "/ui/resolve"
        case keys = "/ui/keys"
        case key = "/ui/key"
        case changes = "/ui/changes"
        case cluster = "/ui/cluster"
        case sources = "/ui/sources"
        case events = "/ui/events"
        case signIn = "/ui/sign-in"
        case signOut = "/ui/sign-out"
    }

    let text: String

    /// - Parameter query: without those that are nil or empty.
    init(_ place: Place, _ query: KeyValuePairs<String, String?> = [:]) {
        self.init(place, query.map { ($0.key, $0.value) })
    }

    init(_ place: Place, _ query: [(name: String, value: String?)]) {
        let items = query.compactMap { item in
            item.value.flatMap { $0.isEmpty ? nil : "\(Self.encode(item.name))=\(Self.encode($0))" }
        }
        text = place.rawValue + (items.isEmpty ? "" : "?" + items.joined(separator: "&"))
    }

    /// A file that belongs to the pages.
    init(_ asset: Asset) { text = "/ui/assets/" + asset.name }

    /// A place within the page.
    init(within id: StaticString) { text = "#\(id)" }

    /// The query with its question mark; empty when there is none.
    var query: String { String(text.drop { $0 != "?" }) }

    private static func encode(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8, where: PercentText.isUnreserved), as: UTF8.self)
    }
}

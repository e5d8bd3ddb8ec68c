import HTTPClient
import RegistryClient

/// The base URL of a server's HTTP listener, as `--server` names it.
struct ServerURL: Hashable, Sendable, CustomStringConvertible {
    let address: ServerAddress

    static let defaultText = ServerAddress.usual

    /// Reads `http://HOST[:PORT][/PATH]`, or the same with `https`; without a scheme `http` is meant.
    init(_ text: String) throws(UserError) {
        do throws(RegdnsError) {
            address = try ServerAddress(text)
        } catch {
            throw UserError(
                what: "--server", why: "\(PlainText.quoted(text)) \(error.why)",
                remedy: "use a URL such as \(Self.defaultText)")
        }
    }

    var origin: HTTPOrigin { address.origin }
    var description: String { address.description }
}

/// Parts of request targets.
enum PercentEncoding {
    /// The text as one part of a path or of a query: every byte but RFC 3986's unreserved ones is escaped.
    static func part(_ text: String) -> String { PathText.part(text) }
}

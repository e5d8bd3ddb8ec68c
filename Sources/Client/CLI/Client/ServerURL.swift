import Basics
import HTTPClient
import RegistryClient
import Settings

/// The base URL of a server's HTTP listener, as given in `--server`.
struct ServerURL: Hashable, Sendable, CustomStringConvertible {
    let address: ServerAddress

    static let defaultText = ServerAddress.defaultURL

    /// Parses `http://HOST[:PORT][/PATH]` or its `https` equivalent. The default scheme is `http`.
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

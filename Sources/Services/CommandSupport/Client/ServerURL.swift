import Basics
package import HTTPClient
package import RegistryClient
package import Settings

/// The base URL of a server's HTTP listener, as given in `--server`.
package struct ServerURL: Hashable, Sendable, CustomStringConvertible {
    package let address: ServerAddress

    static let defaultText = ServerAddress.defaultURL

    /// Parses `http://HOST[:PORT][/PATH]` or its `https` equivalent. The default scheme is `http`.
    ///
    /// - Parameter location: Where the text came from, for the error.
    package init(_ text: String, location: String = "--server") throws(UserError) {
        do throws(RegdnsError) {
            address = try ServerAddress(text)
        } catch {
            throw UserError(
                what: location, why: "\(PlainText.quoted(text)) \(error.why)",
                remedy: "use a URL such as \(Self.defaultText)")
        }
    }

    package var origin: HTTPOrigin { address.origin }
    package var description: String { address.description }
}

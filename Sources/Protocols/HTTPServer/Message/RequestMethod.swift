/// An HTTP request method. Case-sensitive.
package struct RequestMethod: Hashable, Sendable, CustomStringConvertible {
    package let text: String

    package init(_ text: String) { self.text = text }

    package var description: String { text }

    package static let get = RequestMethod("GET")
    package static let head = RequestMethod("HEAD")
    package static let post = RequestMethod("POST")
    package static let put = RequestMethod("PUT")
    package static let patch = RequestMethod("PATCH")
    package static let delete = RequestMethod("DELETE")
    package static let options = RequestMethod("OPTIONS")
}

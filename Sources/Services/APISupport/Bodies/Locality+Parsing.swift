import Basics
package import HTTPServer
package import RegistryStore

extension Locality {
    /// Parses the field or parameter `locality` of a request. Returns nil if it is absent or empty.
    package static func parse(_ text: String?, failing message: String) throws(APIError) -> Locality? {
        guard let text, !text.isEmpty else { return nil }
        guard let locality = Locality(text) else {
            throw APIError(
                .badRequest, message, detail: "locality: \(PlainText.quoted(text)), expected \(expectedForm)")
        }
        return locality
    }
}

package import HTTPServer
import JSON
import RegistryStore

/// Validates a service definition: a JSON object whose known fields have the right types. Other fields are allowed.
package enum DefinitionBody {
    package static let failed = APIError(
        .badRequest, "Failed to define the service", detail: "body: not a valid definition")

    /// The same limit as for service names in registrations.
    private static let maxNameBytes = 64

    package static func check(service: String) throws(APIError) {
        guard !service.isEmpty, !service.utf8.contains(0) else {
            throw failed.with(detail: "service name: expected a non-empty string without NUL bytes")
        }
        guard service.utf8.count <= maxNameBytes else {
            throw failed.with(
                detail: "service name: \(service.utf8.count) bytes, expected at most \(maxNameBytes)")
        }
    }

    package static func check(_ body: [UInt8]) throws(APIError) {
        let fields = try JSONMembers(parsing: body, failure: failed)
        guard object(in: body) != nil else {
            throw failed.with(detail: "body: expected an object, got null")
        }
        _ = try fields.string("content_hash")
        _ = try fields.string("docker_hash")
        guard let requirements = try fields.object("requirements") else { return }
        let network = try requirements.object("network")
        for strength in ["soft", "hard"] { _ = try network?.object(strength)?.number("rtt") }
        _ = try requirements.number("cpu")
        _ = try requirements.number("memory")
    }

    /// Returns the JSON object without surrounding whitespace or byte order mark, so that it can be embedded in another
    /// document. Returns nil if the text is not a JSON object.
    package static func object(in text: [UInt8]) -> [UInt8]? {
        var reader = JSONReader(text, skipsByteOrderMark: true)
        guard reader.peek() == UInt8(ascii: "{") else { return nil }
        let start = reader.offset
        guard (try? reader.readCompact()) != nil else { return nil }
        let end = reader.offset
        return (try? reader.finish()) == nil ? nil : Array(text[start..<end])
    }
}

import HTTPServer
import JSON
import RegistryStore

/// What a definition must be: a JSON object whose known members have their types. Whatever else it has is its author's.
enum DefinitionBody {
    static let failed = APIError(.badRequest, "Failed to define the service", detail: "body: not a valid definition")

    /// As long as names of services that register.
    private static let nameOctetsMax = 64

    static func check(service: String) throws(APIError) {
        guard !service.isEmpty, !service.utf8.contains(0) else {
            throw failed.with(detail: "service name: expected a non-empty string without NUL bytes")
        }
        guard service.utf8.count <= nameOctetsMax else {
            throw failed.with(
                detail: "service name: \(service.utf8.count) bytes, expected at most \(nameOctetsMax)")
        }
    }

    static func check(_ body: [UInt8]) throws(APIError) {
        let members = try JSONMembers(parsing: body, failure: failed)
        guard object(in: body) != nil else {
            throw failed.with(detail: "body: expected an object, got null")
        }
        _ = try members.string("content_hash")
        _ = try members.string("docker_hash")
        guard let requirements = try members.object("requirements") else { return }
        let network = try requirements.object("network")
        for strength in ["soft", "hard"] { _ = try network?.object(strength)?.number("rtt") }
        _ = try requirements.number("cpu")
        _ = try requirements.number("memory")
    }

    /// The object without what stands around it, a byte order mark above all, so that it can be a part of another text;
    /// nil for what is none.
    static func object(in text: [UInt8]) -> [UInt8]? {
        var reader = JSONReader(text, ignoresMark: true)
        guard reader.peek() == UInt8(ascii: "{") else { return nil }
        let start = reader.offset
        guard (try? reader.readValue()) != nil else { return nil }
        let end = reader.offset
        return (try? reader.finish()) == nil ? nil : Array(text[start..<end])
    }
}

import DNSWire
import HTTPClient
import JSON
import NIOHTTP1
import Settings

extension APIClient {
    /// Returns the server's DNS response to `question`, with an explanation of how it was built.
    func lookup(_ question: Question) async throws(UserError) -> JSONValue {
        let name = PercentEncoding.part(question.name.description)
        return try document(await http.send(.GET, "/api/v1/lookup?name=\(name)&type=\(question.type.name)"))
    }
}

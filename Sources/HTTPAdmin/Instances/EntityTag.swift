import HTTPServer
import JSON
import RegistryStore

/// A weak entity tag (RFC 9110 §8.8.3): a hash of a response without its heartbeat times. Nodes with the same instances
/// have the same tag, so it remains valid behind a load balancer and after a restart.
struct EntityTag {
    private var hash: KeyedHash = KeyedHash(.shared)

    mutating func add(_ text: String) { hash.append(text) }

    /// Adds what `write` writes, except for the range of the writer's bytes that it returns.
    mutating func add(writingTo json: inout JSONWriter, _ write: (inout JSONWriter) -> Range<Int>?) {
        let start: Int = json.count
        let ignored: Range<Int> = write(&json) ?? start..<start
        let bytes: [UInt8] = json.bytes
        hash.append(bytes.span.extracting(start..<ignored.lowerBound))
        hash.append(bytes.span.extracting(ignored.upperBound..<bytes.count))
    }

    func response(_ json: JSONWriter) -> HTTPResponse {
        var response: HTTPResponse = .json(.ok, json)
        response.headers.append(.entityTag, "W/\"\(String(hash.value(), radix: 16))\"")
        return response
    }
}

import HTTPServer
import JSON
import RegistryStore
import XML

/// Extracts the instance from a request body. The first character decides between JSON and XML.
enum BodyReader {
    static func instance(in body: [UInt8]) throws(APIError) -> JSONValue {
        // Skip a UTF-8 byte order mark and leading whitespace.
        let start = body.starts(with: [0xef, 0xbb, 0xbf]) ? body.dropFirst(3) : body[...]
        let first = start.first { ![0x20, 0x09, 0x0a, 0x0d].contains($0) }
        // 0xfe, 0xff and 0 indicate XML in UTF-16, which the XML reader rejects with a clear message.
        let isXML = first.map { [UInt8(ascii: "<"), 0xfe, 0xff, 0].contains($0) } ?? false
        let value = isXML ? try xml(body) : try json(body)
        guard let value, case .object = value else {
            throw APIError(
                .badRequest, "Missing required field(s): hostname, application, vipAddress or IPAddress",
                detail: "instance: missing or not an object")
        }
        return value
    }

    private static func json(_ body: [UInt8]) throws(APIError) -> JSONValue? {
        guard let text = try JSONMembers(parsing: body, failure: EurekaInstance.failed).raw("instance") else {
            return nil
        }
        do throws(JSONError) {
            return JSONMembers.single(try JSONValue.parse(text))
        } catch {
            throw EurekaInstance.failed.with(detail: "instance \(error)")
        }
    }

    private static func xml(_ body: [UInt8]) throws(APIError) -> JSONValue? {
        do throws(XMLError) {
            let root = try XMLReader.parse(body)
            return root.name == "instance" ? InstanceXML.value(of: root) : nil
        } catch {
            throw EurekaInstance.failed.with(detail: "body \(error)")
        }
    }
}

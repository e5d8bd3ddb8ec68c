import Basics
import HTTPServer
import JSON
import Settings

/// The definitions in one JSON configuration file of a Consul agent.
struct ServiceFile: Sendable {
    struct Service: Sendable {
        /// The file, line and key of the definition.
        let location: String
        var record: ServiceRecord
    }

    /// A check that is defined outside of a service.
    struct StandaloneCheck: Sendable {
        let location: String
        let check: Check
        /// Nil for a check of the node.
        let serviceID: String?
    }

    /// A top-level value, or one element of it if it is an array.
    private struct Item {
        let key: String
        let position: Int?
        let range: Range<Int>
    }

    let path: String
    private(set) var services: [Service] = []
    private(set) var checks: [StandaloneCheck] = []
    private(set) var nodeMeta: [String: String] = [:]
    /// The top-level keys that configure other parts of a Consul agent.
    private(set) var unusedKeys: [String] = []

    private static let usedKeys = ["service", "services", "check", "checks", "node_meta"]

    /// - Parameter node: The node of this agent.
    init(path: String, text: [UInt8], on node: NodeRecord) throws(UserError) {
        self.path = path
        var (line, counted) = (1, 0)
        func position(_ offset: Int) -> String {
            let offset = min(offset, text.count)
            line += text[counted..<offset].count { $0 == UInt8(ascii: "\n") }
            counted = offset
            return "\(path):\(line)"
        }
        let items: [Item]
        do throws(JSONError) {
            (items, unusedKeys) = try Self.split(text)
        } catch {
            throw Self.error(at: position(error.offset), "invalid JSON: expected \(error.expected)")
        }
        for item in items {
            let location = "\(position(item.range.lowerBound)): \(item.key)" + (item.position.map { "[\($0)]" } ?? "")
            do throws(APIError) {
                try read(Array(text[item.range]), key: item.key, at: location, on: node)
            } catch {
                throw Self.error(at: location, error.summary)
            }
        }
    }

    static func error(at location: String, _ reason: String) -> UserError {
        UserError(what: location, why: PlainText.oneLine(reason), remedy: "fix the file")
    }

    /// Finds the definitions. As in Consul, each key takes one object or an array of them.
    private static func split(_ text: [UInt8]) throws(JSONError) -> (items: [Item], unusedKeys: [String]) {
        var (items, unusedKeys): ([Item], [String]) = ([], [])
        var reader = JSONReader(text)
        // Consul skips an empty file, which a template with nothing to define leaves behind.
        guard reader.peek() != nil else { return (items, unusedKeys) }
        try reader.readObject { (name, reader) throws(JSONError) in
            let key = name.lowercased()
            guard usedKeys.contains(key) else {
                unusedKeys.append(name)
                return try reader.skipValue()
            }
            func readItem(_ position: Int?, from reader: inout JSONReader) throws(JSONError) {
                let first = reader.peek()
                let start = reader.offset
                if first != UInt8(ascii: "{"), first != UInt8(ascii: "n") {
                    throw JSONError(offset: start, expected: "an object in \"\(name)\"")
                }
                guard try reader.readValue() != .null else { return }
                items.append(Item(key: key, position: position, range: start..<reader.offset))
            }
            guard reader.peek() == UInt8(ascii: "[") else { return try readItem(nil, from: &reader) }
            var position = 0
            try reader.readArray { (reader) throws(JSONError) in
                try readItem(position, from: &reader)
                position += 1
            }
        }
        try reader.finish()
        return (items, unusedKeys)
    }

    private mutating func read(_ text: [UInt8], key: String, at location: String, on node: NodeRecord) throws(APIError)
    {
        let body = try ServiceRecord.members(of: Self.unwrappingBlocks(in: text))
        switch key {
        case "service", "services":
            services.append(Service(location: location, record: try ServiceRecord(body, from: .file, on: node)))
        case "check", "checks":
            var check = try Check(agent: body, id: nil, name: try body.nonEmptyString("ID"))
            check.isFromFile = true
            let serviceID = try body.nonEmptyString("ServiceID")
            checks.append(StandaloneCheck(location: location, check: check, serviceID: serviceID))
        default: try readNodeMeta(body)
        }
    }

    /// Converters from HCL write each block as an array of one object, which Consul reads as that object.
    private static func unwrappingBlocks(in text: [UInt8]) -> [UInt8] {
        func unwrapped(_ value: JSONValue, isList: Bool) -> JSONValue {
            switch value {
            case .object(let fields):
                return .object(fields.map { ($0.0, unwrapped($0.1, isList: $0.0.lowercased() == "checks")) })
            case .array(let elements):
                let elements = elements.map { unwrapped($0, isList: false) }
                if !isList, elements.count == 1, case .object = elements[0] { return elements[0] }
                return .array(elements)
            default: return value
            }
        }
        guard let value = try? JSONValue.parse(text) else { return text }
        let result = unwrapped(value, isList: false)
        return result == value ? text : result.serialized()
    }

    private mutating func readNodeMeta(_ body: JSONMembers) throws(APIError) {
        for (key, value) in body.fields(otherThan: []) {
            guard let text = value.stringValue else { throw body.mismatch(key, value, expected: "a string") }
            nodeMeta[key] = text
        }
        if let problem = MetaRules.problem(in: nodeMeta.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }) {
            throw APIError(.badRequest, "Invalid node metadata", detail: problem)
        }
    }
}

extension APIError {
    /// The message and the detail, for a definition that did not come from a request.
    var summary: String {
        let message = message.replacing("Request decode failed: json: ", with: "")
        if message == "Request decode failed" { return detail }
        return detail.isEmpty ? message : "\(message): \(detail)"
    }
}

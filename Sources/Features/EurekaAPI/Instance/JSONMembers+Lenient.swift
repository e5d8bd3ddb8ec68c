import HTTPServer
import JSON
import RegistryStore

/// Reads an instance's fields leniently. Numbers and booleans may be strings, as they always are in XML. A one-element
/// list counts as that element, since some libraries wrap every object in a list.
extension JSONMembers {
    /// Unwraps a one-element list. Returns any other value unchanged.
    static func single(_ value: JSONValue) -> JSONValue {
        if case .array(let elements) = value, elements.count == 1 { return elements[0] }
        return value
    }

    private func unwrapped(_ name: String) -> JSONValue? { any(name).map(Self.single) }

    func text(_ name: String) throws(APIError) -> String {
        switch unwrapped(name) {
        case nil: return ""
        case .string(let text)?, .number(let text)?: return text
        case let other?: throw mismatch(name, other, expected: "a string")
        }
    }

    func number(_ name: String, in range: ClosedRange<Int64>) throws(APIError) -> Int64? {
        guard let value = unwrapped(name) else { return nil }
        let text = InstanceXML.text(of: value)
        if text.isEmpty { return nil }
        guard let number = Int64(text), range.contains(number) else {
            throw mismatch(
                name, value, expected: "an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func boolean(_ name: String) throws(APIError) -> Bool? {
        guard let value = unwrapped(name) else { return nil }
        switch value {
        case .bool(let flag): return flag
        case .string(let text) where text.lowercased() == "true": return true
        case .string(let text) where text.isEmpty || text.lowercased() == "false": return false
        default: throw mismatch(name, value, expected: "true or false")
        }
    }

    func unwrappedObject(_ name: String) throws(APIError) -> JSONMembers? {
        guard let value = unwrapped(name) else { return nil }
        return try nested(name, value)
    }

    /// Reads an object with client-defined keys.
    func map(_ name: String) throws(APIError) -> [(String, JSONValue)]? {
        guard let value = any(name) else { return nil }
        guard case .object(let fields) = value else { throw mismatch(name, value, expected: "an object") }
        // Java clients mark empty maps with `@class`.
        return fields.filter { $0.0 != InstanceFields.className }
    }

    /// Reads a port and its `@enabled` flag. A bare number is an enabled port.
    func port(_ name: String, isEnabledByDefault: Bool) throws(APIError) -> Port? {
        guard let value = unwrapped(name) else { return nil }
        guard case .object = value else {
            return try number(name, in: 0...65_535).map { Port(number: Int($0), isEnabled: true) }
        }
        let reader = try nested(name, value)
        let number = try reader.number("$", in: 0...65_535) ?? 0
        return Port(number: Int(number), isEnabled: try reader.boolean("@enabled") ?? isEnabledByDefault)
    }
}

/// An instance's port and whether it is enabled.
struct Port: Sendable {
    var number: Int
    var isEnabled: Bool

    var json: JSONValue {
        .object([("$", .number("\(number)")), ("@enabled", .string(isEnabled ? "true" : "false"))])
    }
}

extension Port {
    /// Returns nil unless `stored` is exactly what `json` writes.
    init?(stored: JSONSlice) {
        let fields: JSONSlice.Fields = stored.fields
        guard fields.indices.count == 2, fields.has(name: "$", at: 0), fields.has(name: "@enabled", at: 1),
            let number: Int64 = fields.value(at: 0).int64Value, fields.value(at: 0).bytes.first != UInt8(ascii: "-"),
            let isEnabled: Bool = fields.value(at: 1).stringValue.flatMap(Bool.init)
        else { return nil }
        self.init(number: Int(number), isEnabled: isEnabled)
    }
}

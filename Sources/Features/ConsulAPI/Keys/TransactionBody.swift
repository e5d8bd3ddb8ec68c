import Basics
import HTTPServer
import JSON

/// Parses the body of `PUT /v1/txn`. As in Consul, names are case-insensitive and unknown fields are errors.
enum TransactionBody {
    /// The limit of current Consul versions. It was 64 in Consul 1.7.
    static let maxOperations = 128

    private static let failure = APIError(.badRequest, "Failed to parse body", detail: "")

    static func operations(in body: [UInt8]) throws(APIError) -> [KeyOperation] {
        guard !body.isEmpty else { throw failure.with(detail: "EOF") }
        let document: JSONValue
        do throws(JSONError) { document = try JSONValue.parse(body) } catch {
            throw failure.with(detail: "body \(error)")
        }
        guard let items = document == .null ? [] : document.arrayValue else {
            throw mismatch("body", document, expected: "an array of operations")
        }
        guard items.count <= maxOperations else {
            throw APIError(
                .contentTooLarge, "Transaction contains too many operations (\(items.count) > \(maxOperations))",
                detail: "")
        }
        var operations: [KeyOperation] = []
        for (position, item) in items.enumerated() {
            let kinds = try fields(of: item, at: "\(position)", known: ["KV", "Node", "Service", "Check"])
            if let kind = kinds.keys.sorted().first(where: { $0 != "KV" }) {
                throw APIError(
                    .badRequest, "\(kind) operations in transactions are not supported",
                    detail: "operation \(position); use /v1/catalog/register and /v1/catalog/deregister")
            }
            if let value = kinds["KV"] { operations.append(try operation(value, at: "\(position).KV")) }
        }
        return operations
    }

    private static func operation(_ value: JSONValue, at path: String) throws(APIError) -> KeyOperation {
        let known = ["Verb", "Key", "Value", "Flags", "Index", "Session", "Namespace", "Partition"]
        let fields = try fields(of: value, at: path, known: known)
        func text(_ name: String) throws(APIError) -> String {
            guard let value = fields[name] else { return "" }
            guard let text = value.stringValue else { throw mismatch("\(path).\(name)", value, expected: "a string") }
            return text
        }
        func number(_ name: String) throws(APIError) -> UInt64 {
            guard let value = fields[name] else { return 0 }
            if case .number(let text) = value, let number = UInt64(text) { return number }
            throw mismatch("\(path).\(name)", value, expected: "a whole number from 0 to \(UInt64.max)")
        }
        for name in ["Namespace", "Partition"] where !["", "default"].contains(try text(name)) {
            throw mismatch("\(path).\(name)", fields[name] ?? .null, expected: "\"default\"")
        }
        return KeyOperation(
            verbText: try text("Verb"), key: try text("Key"), value: try bytes(fields["Value"], at: "\(path).Value"),
            flags: try number("Flags"), index: try number("Index"), session: try text("Session"))
    }

    /// Go decodes bytes from Base64 with line breaks, or from an array of numbers.
    private static func bytes(_ value: JSONValue?, at path: String) throws(APIError) -> [UInt8] {
        guard let value else { return [] }
        if let text = value.stringValue {
            let digits = text.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
            if let bytes = Base64Text.decode(digits) { return bytes }
        } else if let numbers = value.arrayValue {
            let bytes = numbers.compactMap { $0.int64Value.flatMap(UInt8.init(exactly:)) }
            if bytes.count == numbers.count { return bytes }
        }
        throw mismatch(path, value, expected: "Base64 with padding")
    }

    /// Returns the fields that are not null, by their name in `known`.
    private static func fields(of value: JSONValue, at path: String, known: [String]) throws(APIError)
        -> [String: JSONValue]
    {
        guard case .object(let members) = value else { throw mismatch(path, value, expected: "an object") }
        var fields: [String: JSONValue] = [:]
        for (given, value) in members {
            guard let name = known.first(where: { JSONText.matches(given, field: $0) }) else {
                throw failure.with(detail: "json: unknown field \(KeyOperation.quoted(given))")
            }
            if value != .null { fields[name] = value }
        }
        return fields
    }

    private static func mismatch(_ path: String, _ value: JSONValue, expected: String) -> APIError {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return failure.with(detail: "\(path): expected \(expected), got \(shown)")
    }
}

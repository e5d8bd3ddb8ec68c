import JSON

/// One change that a restore asks the server to make.
enum RestoreOperation: Hashable, Sendable {
    /// Writes the entry on this line of the backup.
    case put(line: [UInt8])
    case delete(EntryID)

    /// The most operations in one request.
    static let batchLimit = 256
    /// The largest request body: room for the store's largest value, even if every byte has to be escaped twice.
    static let bodyLimit = 16 << 20

    /// The size of a put's line; 0 for a delete.
    var lineBytes: Int { if case .put(let line) = self { line.count } else { 0 } }

    /// The body of a restore request. A line is sent as a string so that its bytes and nesting depth stay the same.
    static func encode(_ operations: [RestoreOperation]) -> [UInt8] {
        let items = operations.map { operation -> JSONValue in
            switch operation {
            case .put(let line): .object([("put", .string(String(decoding: line, as: UTF8.self)))])
            case .delete(let id): .object([("delete", id.json)])
            }
        }
        return JSONValue.object([("operations", .array(items))]).serialized()
    }

    /// Nil if the body is malformed or has more than `batchLimit` operations.
    static func decode(_ body: [UInt8]) -> [RestoreOperation]? {
        let document = try? JSONValue.parse(body, maxValues: 64 * batchLimit)
        guard let items = document?.member("operations")?.arrayValue, items.count <= batchLimit else { return nil }
        let operations = items.compactMap { item -> RestoreOperation? in
            switch (item.member("put"), item.member("delete")) {
            case (.string(let line)?, nil): .put(line: Array(line.utf8))
            case (nil, let id?): EntryID(id).map { .delete($0) }
            default: nil
            }
        }
        return operations.count == items.count ? operations : nil
    }
}

/// What the server did with one operation, or would do in a dry run.
struct RestoreResult: Hashable, Sendable {
    enum Status: String, Sendable {
        case ok
        /// The entry on the server is one that a restore never touches.
        case skipped
        case failed
    }

    let status: Status
    /// Why the operation was skipped or failed, or a warning about one that succeeded.
    let reason: String?
    /// Whether the operation changes a key that may belong to another application of the etcd store.
    let changesSharedKey: Bool

    init(_ status: Status, reason: String? = nil, changesSharedKey: Bool = false) {
        self.status = status
        self.reason = reason
        self.changesSharedKey = changesSharedKey
    }

    /// The body of a restore response, with one result per operation.
    static func encode(_ results: [RestoreResult]) -> [UInt8] {
        let items = results.map { result -> JSONValue in
            var fields: [(String, JSONValue)] = [("status", .string(result.status.rawValue))]
            if let reason = result.reason { fields.append(("reason", .string(reason))) }
            if result.changesSharedKey { fields.append(("shared", .bool(true))) }
            return .object(fields)
        }
        return JSONValue.object([("results", .array(items))]).serialized()
    }

    /// Nil if the body is malformed or does not have `count` results.
    static func decode(_ body: [UInt8], count: Int) -> [RestoreResult]? {
        guard let items = (try? JSONValue.parse(body))?.member("results")?.arrayValue else { return nil }
        let results = items.compactMap { item -> RestoreResult? in
            guard let status = item.member("status")?.stringValue.flatMap({ Status(rawValue: $0) }) else { return nil }
            return RestoreResult(
                status, reason: item.member("reason")?.stringValue,
                changesSharedKey: item.member("shared") == .bool(true))
        }
        return items.count == count && results.count == count ? results : nil
    }
}

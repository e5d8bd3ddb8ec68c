import Basics
package import JSON
import RegistryStore

/// An entry of the history as clients see it: what one request, expiry, check or source changed.
package struct HistoryEntry: Sendable {
    /// The most changes that an entry lists.
    static let maxChanges: Int = 100

    package let id: HistoryID
    package let json: JSONValue
    let byteCount: Int

    init?(_ json: JSONValue) {
        guard let id = HistoryID(json.text("id")) else { return nil }
        self.id = id
        self.json = json
        byteCount = json.serialized().count
    }

    /// - Parameters:
    ///   - records: The changes to list.
    ///   - count: The number of all changes.
    init?(_ records: [HistoryRecord], count: Int, isUndoable: Bool, in tenant: Namespace, node: String) {
        guard let first = records.first else { return nil }
        let texts: [(String, JSONValue)] = JSONValue.nonEmpty([
            "id": first.id.description, "time": CivilTime(unixMilliseconds: first.id.unixMilliseconds).rfc3339,
            "namespace": tenant.tenant, "node": node, "cause": "\(first.cause)", "api": first.api,
            "subject": first.subject, "client": first.client,
            "source": first.cause == .source ? first.state.source : nil, "note": first.note,
        ])
        self.init(
            .object(
                texts + [
                    ("undoable", .bool(isUndoable)), ("change_count", .integer(count)),
                    ("changes", .array(records.map(Self.json))),
                ]))
    }

    private static func json(of record: HistoryRecord) -> JSONValue {
        var fields: [(String, JSONValue)] = JSONValue.nonEmpty([
            "kind": "\(record.state.kind)",
            "action": record.before == nil ? "created" : record.after == nil ? "deleted" : "updated",
            "name": record.state.displayName, "service_name": record.state.service,
            "instance_id": record.state.instanceID,
        ])
        fields.append(("events", .array(ChangeEvent.events(of: record).prefix(20).map(\.json))))
        if let before = record.before { fields.append(("before", before.json)) }
        if let after = record.after { fields.append(("after", after.json)) }
        return .object(fields)
    }

    package var changes: [JSONValue] { json.elements("changes") }
    /// The number of changes, including those that the query does not match or that are beyond the limit.
    package var changeCount: Int { Int(json.member("change_count")?.int64Value ?? 0) }
    package var isUndoable: Bool { json.member("undoable") == true }
    package var hasAuthor: Bool { json.text("cause") == "request" }

    /// Who or what caused the entry, such as `ada at 10.0.0.7`.
    package var author: String {
        switch json.text("cause") {
        case "request": [json.text("subject"), json.text("client")].filter { !$0.isEmpty }.joined(separator: " at ")
        case "expiry": "lease expiry"
        case "check": "health check"
        case "source": "source \(json.text("source"))"
        case "server": "regdns"
        default: "unknown"
        }
    }
}

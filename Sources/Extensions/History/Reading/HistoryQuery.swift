import Basics
package import HTTPServer
import JSON
package import RegistryStore

/// Selects a page of the history.
package struct HistoryQuery: Sendable {
    static let maxLimit: Int = 1_000

    /// Nil selects all tenants.
    var tenant: Namespace?
    /// A `RecordedState.indexedName`, or empty.
    var name: String = ""
    /// A part of a name, an endpoint, a tag, a subject or a client's address, in folded case.
    var search: String = ""
    var since: HistoryID = .min
    var before: HistoryID = .max
    var limit: Int = 100

    /// Parses the parameters of `GET /api/v1/history`. Those with an empty value are not set.
    ///
    /// - Parameter now: The time in Unix milliseconds.
    package init(_ items: [(name: String, value: String)], in tenant: Namespace?, now: Int64 = 0) throws(APIError) {
        self.tenant = tenant
        for (name, text) in items where !text.isEmpty {
            func valid<Value>(_ value: Value?, _ expected: String) throws(APIError) -> Value {
                if let value { return value }
                throw APIError(
                    .badRequest, "Failed to read the history",
                    detail:
                        "\(PlainText.oneLine(String(name.prefix(60)))): \(PlainText.quoted(text)), expected \(expected)"
                )
            }
            switch name {
            case "service_name": self.name = text
            case "q": search = text.foldedCase
            case "since": since = HistoryID(unixMilliseconds: try valid(Self.time(text, now: now), Self.timeForms))
            case "before": before = try valid(HistoryID(text), "the ID of an entry")
            case "limit":
                limit = try valid(Int(text).flatMap { 1...Self.maxLimit ~= $0 ? $0 : nil }, "1 to \(Self.maxLimit)")
            default: try valid(Void?.none, "only the parameters service_name, q, since, before and limit")
            }
        }
    }

    /// Selects as many entries as possible between two others.
    ///
    /// - Parameter name: A `RecordedState.indexedName`.
    package init(after id: HistoryID, before: HistoryID?, name: String, in tenant: Namespace) {
        self.tenant = tenant
        self.name = name
        since = min(HistoryID(number: id.number + 1), .max)
        self.before = before ?? .max
        limit = Self.maxLimit
    }

    static let timeForms: String = "a duration such as 30m, 24h or 7d, or an RFC 3339 time"

    /// Parses one of the `timeForms` to Unix milliseconds.
    static func time(_ text: String, now: Int64) -> Int64? {
        if text.hasSuffix("d"), let days = UInt16(text.dropLast()) { return now - Int64(days) * 86_400_000 }
        return DurationText.parse(text).map { now - Int64($0 / .milliseconds(1)) }
            ?? CivilTime.unixMilliseconds(rfc3339: text)
    }

    /// Decodes a peer's query.
    init?(_ json: JSONValue) {
        guard let since = HistoryID(json.text("since")), let before = HistoryID(json.text("before")),
            let limit = json.member("limit")?.int64Value, limit > 0
        else { return nil }
        tenant = json.member("namespace")?.stringValue.map { Namespace($0) }
        name = json.text("name")
        search = json.text("search")
        self.since = since
        self.before = before
        self.limit = min(Int(limit), Self.maxLimit)
    }

    var json: JSONValue {
        .object(
            JSONValue.nonEmpty([
                "namespace": tenant?.tenant, "name": name, "search": search, "since": since.description,
                "before": before.description,
            ]) + [("limit", .integer(limit))])
    }

    func matchesSearch(_ bytes: RecordBytes) -> Bool {
        guard !search.isEmpty else { return true }
        guard let record = bytes.record else { return false }
        let texts: [String] =
            [record.state.displayName, record.state.endpoint, record.subject, record.client] + record.state.tags
        return Array(texts.joined(separator: "\n").foldedCase.utf8).contains(text: search)
    }
}

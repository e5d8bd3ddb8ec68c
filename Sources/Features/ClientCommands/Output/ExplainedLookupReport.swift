import JSON

/// Formats the human-readable output of `regdns lookup --explain`.
enum ExplainedLookupReport {
    /// Returns a summary line, the records in dig's format, and then the explanation.
    static func lines(_ response: JSONValue) -> [String] {
        func field(_ name: String) -> String { response.member(name)?.stringValue ?? "" }
        var head = "\(field("name")) \(field("type")): \(field("rcode")) (\(field("source")))"
        if response.member("truncated")?.boolValue == true { head += ", truncated" }
        var lines = [head]
        for (title, name) in [("", "answers"), ("authority", "authority"), ("additional", "additional")] {
            guard let records = response.member(name)?.arrayValue, !records.isEmpty else { continue }
            if !title.isEmpty { lines.append("\(title):") }
            lines += records.map { "  " + record($0) }
        }
        let reasons = response.member("why")?.arrayValue ?? []
        if !reasons.isEmpty {
            lines.append("explanation:")
            lines += reasons.compactMap { $0.member("text")?.stringValue }.map { "  " + $0 }
        }
        return lines
    }

    private static func record(_ record: JSONValue) -> String {
        let ttl = record.member("ttl")?.int64Value.map(String.init)
        return [
            record.member("name")?.stringValue, ttl, record.member("type")?.stringValue,
            record.member("data")?.stringValue,
        ]
        .compactMap { $0 }.joined(separator: " ")
    }
}

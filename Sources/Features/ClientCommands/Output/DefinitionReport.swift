import CommandSupport
import JSON

/// Formats service definitions.
enum DefinitionReport {
    /// Returns a table with one row per field of a definition. Nested names are joined with dots.
    static func table(_ definition: JSONValue) -> TextTable { StatusReport.table(definition, maxDepth: 8) }

    /// Returns a table with one row per definition and one column per well-known field.
    static func table(_ definitions: [(service: String, definition: JSONValue)]) -> TextTable {
        let columns = [
            ("CONTENT HASH", ["content_hash"]), ("DOCKER HASH", ["docker_hash"]),
            ("SOFT RTT", ["requirements", "network", "soft", "rtt"]),
            ("HARD RTT", ["requirements", "network", "hard", "rtt"]), ("CPU", ["requirements", "cpu"]),
            ("MEMORY", ["requirements", "memory"]),
        ]
        return TextTable(
            columns: [.init(title: "SERVICE", cut: .end)]
                + columns.map { title, path in
                    .init(title: title, isNumber: path.count > 1, cut: .middle, dropPriority: 1, defaultValue: "-")
                },
            rows: definitions.map { service, definition in
                [.init(service)]
                    + columns.map { _, path in
                        switch path.reduce(definition, { $0?.member($1) }) {
                        case .string(let text)?, .number(let text)?: .init(text)
                        default: "-"
                        }
                    }
            })
    }
}

import Testing

/// What log lines carry beside their message is a table of the manual, for people who search and for programs.
@Suite("Keys of log lines")
struct LogKeyTests {
    private static let page = "docs/reference/metrics-and-logs.md"

    /// Keys of dictionaries that are given to loggers, by the files that have them.
    static func keys(in files: [SourceTree.File]) -> [String: Set<String>] {
        var found: [String: Set<String>] = [:]
        for file in files {
            for start in ["metadata: [", "Logger.Metadata = ["] {
                for part in file.text.ranges(of: start).map({ file.text[$0.upperBound...] }) {
                    for key in Self.keys(of: part) { found[key, default: []].insert(file.path) }
                }
            }
            // Set one by one, or in the order in which the line has them.
            for match in file.text.matches(of: /fields\["([a-z_-]+)"\] =/) where file.text.contains("Logger.Metadata") {
                found[String(match.1), default: []].insert(file.path)
            }
            if file.text.contains("Logger.MetadataProvider") {
                for match in file.text.matches(of: /"([a-z_]+)": "/) {
                    found[String(match.1), default: []].insert(file.path)
                }
            }
            if file.path.hasSuffix("QueryLogWriter.swift") {
                for match in file.text.matches(of: #/\("([a-z_]+)", /#) {
                    found[String(match.1), default: []].insert(file.path)
                }
            }
        }
        return found
    }

    /// Those of the literal that begins here.
    private static func keys(of text: Substring) -> [String] {
        var depth = 1
        let literal = text.prefix { character in
            if character == "[" { depth += 1 }
            if character == "]" { depth -= 1 }
            return depth > 0
        }
        return literal.matches(of: /"([A-Za-z_-]+)": "/).map { String($0.1) }
    }

    /// The first column of the page's tables of keys.
    private static var documented: Set<String> {
        let text = SourceTree.files(below: "docs", ending: ["metrics-and-logs.md"]).first?.text ?? ""
        let tables = text.split(separator: "\n## Keys\n").last ?? ""
        let cells = tables.split(separator: "\n").filter { $0.hasPrefix("| `") }.compactMap {
            $0.split(separator: "|").first
        }
        return Set(cells.flatMap { $0.matches(of: /`([a-z_-]+)`/).map { String($0.1) } })
    }

    @Test("Every key is in the table, and the table has no other")
    func table() {
        let found = Self.keys(in: SourceTree.sources)
        #expect(found.count > 40)
        for (key, files) in found.sorted(by: { $0.key < $1.key }) where !Self.documented.contains(key) {
            Issue.record("\(key) is not in \(Self.page): \(files.sorted().joined(separator: ", "))")
        }
        #expect(Self.documented.subtracting(found.keys).sorted() == [])
    }
}

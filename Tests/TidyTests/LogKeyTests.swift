import Testing

/// Checks that the manual documents every log metadata key, because users and tools search by them.
@Suite("Log metadata keys")
struct LogKeyTests {
    private static let page = "docs/reference/logs.md"

    /// Returns the log metadata keys in `files`, each with the paths of the files that use it.
    static func keys(in files: [SourceTree.File]) -> [String: Set<String>] {
        var found: [String: Set<String>] = [:]
        let hints = ["metadata: [", "Logger.Metadata"]
        for file in files where hints.contains(where: file.text.containsBytes) || file.name == "QueryLogWriter.swift" {
            for start in ["metadata: [", "Logger.Metadata = ["] {
                for part in file.text.ranges(of: start).map({ file.text[$0.upperBound...] }) {
                    for key in Self.keys(of: part) { found[key, default: []].insert(file.path) }
                }
            }
            // Also find keys that are assigned individually or listed as ordered pairs.
            for match in file.text.matches(of: /(?:fields|metadata)\["([a-z_-]+)"\] =/)
            where file.text.contains("Logger.Metadata") {
                found[String(match.1), default: []].insert(file.path)
            }
            if file.text.contains("Logger.MetadataProvider") {
                for match in file.text.matches(of: /"([a-z_]+)": "/) {
                    found[String(match.1), default: []].insert(file.path)
                }
            }
            if file.name == "QueryLogWriter.swift" {
                for match in file.text.matches(of: #/\("([a-z_]+)", /#) {
                    found[String(match.1), default: []].insert(file.path)
                }
            }
        }
        return found
    }

    /// Returns the keys of the dictionary literal whose contents start at `text`.
    private static func keys(of text: Substring) -> [String] {
        var depth = 1
        let literal = text.prefix { character in
            if character == "[" { depth += 1 }
            if character == "]" { depth -= 1 }
            return depth > 0
        }
        return literal.matches(of: /"([A-Za-z_-]+)": "/).map { String($0.1) }
    }

    /// The keys in the first column of the manual's tables.
    private static let documented: Set<String> = {
        let text = SourceTree.file(at: page)?.text ?? ""
        let tables = text.split(separator: "\n## Keys\n").last ?? ""
        let cells = tables.split(separator: "\n").filter { $0.hasPrefix("| `") }.compactMap {
            $0.split(separator: "|").first
        }
        return Set(cells.flatMap { $0.matches(of: /`([a-z_-]+)`/).map { String($0.1) } })
    }()

    @Test("The manual lists exactly the keys that the code logs")
    func table() {
        let found = Self.keys(in: SourceTree.sources)
        #expect(found.count > 40)
        for (key, files) in found.sorted(by: { $0.key < $1.key }) where !Self.documented.contains(key) {
            Issue.record("\(key) is not in \(Self.page): \(files.sorted().joined(separator: ", "))")
        }
        #expect(Self.documented.subtracting(found.keys).sorted() == [])
    }
}

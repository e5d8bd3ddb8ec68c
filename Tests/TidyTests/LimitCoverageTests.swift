import Testing

/// Checks that each row of the two limits pages names a test that reaches the limit.
@Suite("Tests of the documented limits")
struct LimitCoverageTests {
    private static let pages = ["docs/reference/limits.md", "Tests/LIMITS.md"]
    private static let list = "Tests/limit-tests.tsv"

    /// A row of a page, identified by its heading and its first cell without the targets of links.
    struct Row: Hashable {
        let section: String
        let item: String
    }

    /// Returns the rows of the tables whose second column is "Limit".
    static func rows(in markdown: String) -> [Row] {
        var rows: [Row] = []
        var (section, isInTable) = ("", false)
        for line in markdown.lines {
            if line.hasPrefix("#") { section = String(line.drop { $0 == "#" || $0 == " " }) }
            guard line.hasPrefix("|") else {
                isInTable = false
                continue
            }
            let cells = line.dropFirst(2).dropLast(2).split(separator: " | ")
            guard cells.count > 1 else { continue }
            if isInTable {
                rows.append(Row(section: section, item: String(cells[0].replacing(/\[([^\]]*)\]\([^)]*\)/) { $0.1 })))
            }
            isInTable = isInTable || cells[1] == "Limit"
        }
        return rows
    }

    /// Returns whether a Swift or Python file declares a test.
    static func declares(_ name: String, in file: SourceTree.File) -> Bool {
        guard file.name.hasSuffix(".swift") else {
            return name.hasPrefix("test_") && file.text.containsBytes(of: "    def \(name)(")
        }
        let lines = file.lines.map(String.init)
        return lines.indices.contains { index in
            guard lines[index].containsBytes(of: "func \(name)(") else { return false }
            // The attribute comes after the previous function, on this line or above it.
            let previous = lines[..<index].lastIndex { $0.containsBytes(of: "func ") } ?? -1
            return lines[(previous + 1)...index].contains { $0.containsBytes(of: "@Test") }
        }
    }

    /// The lines of the list, split into section, row, file and test.
    private static let entries = (SourceTree.file(at: list)?.lines ?? []).filter { !$0.isEmpty && !$0.hasPrefix("#") }
        .map { $0.split(separator: "\t").map(String.init) }

    @Test("The list has exactly the rows of the pages, and no row appears twice")
    func everyRow() {
        let rows = Self.pages.flatMap { Self.rows(in: SourceTree.file(at: $0)?.text ?? "") }
        let listed = Set(Self.entries.filter { $0.count == 4 }.map { Row(section: $0[0], item: $0[1]) })
        #expect(rows.count > 100 && Set(rows).count == rows.count)
        for row in rows where !listed.contains(row) {
            Issue.record(
                "\(row.section): '\(row.item)' has no test; write one that reaches it, and add it to \(Self.list)")
        }
        for row in listed.subtracting(rows) {
            Issue.record("\(row.section): '\(row.item)' is in \(Self.list), but not in \(Self.pages)")
        }
    }

    @Test("Every listed test exists")
    func everyTest() {
        for entry in Self.entries {
            guard entry.count == 4, let file = SourceTree.file(at: "Tests/\(entry[2])") else {
                Issue.record("\(Self.list): expected a section, a row, an existing file and a test, got \(entry)")
                continue
            }
            #expect(Self.declares(entry[3], in: file), "\(file) has no test \(entry[3])")
        }
    }

    @Test("Only tables of limits have rows, and only tests count as tests")
    func parsing() {
        let markdown = """
            ## A

            | Item | Limit |
            |---|---|
            | [One](a.md#b) `c` | 1 |

            | Feature | Status |
            |---|---|
            | Two | Limit less |
            """
        #expect(Self.rows(in: markdown) == [Row(section: "A", item: "One `c`")])
        let file = SourceTree.File(path: "A.swift", text: "@Test(\n1)\nfunc a() {}\nfunc b() {}\n@Test func c() {}\n")
        #expect(["a", "b", "c", "d"].filter { Self.declares($0, in: file) } == ["a", "c"])
    }
}

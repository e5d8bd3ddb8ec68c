import RegdnsTestKit
import Testing

@testable import YAML

@Suite("YAML")
struct YAMLReaderTests {
    private func read(_ text: String, _ limits: YAMLLimits = YAMLLimits()) throws(YAMLError) -> YAMLValue? {
        try YAMLReader.read(Array(text.utf8), limits: limits)
    }

    /// Formats a value compactly: `{key: text, …}`, `[…]`, quoted scalars in quotes, and `-` for null.
    private func short(_ value: YAMLValue) -> String {
        if value.isNull { return "-" }
        return switch value.content {
        case .text(let text, let isQuoted): isQuoted ? "'\(text)'" : text
        case .list(let values): "[" + values.map(short).joined(separator: ", ") + "]"
        case .map(let members): "{" + members.map { "\($0.key): \(short($0.value))" }.joined(separator: ", ") + "}"
        }
    }

    @Test(
        "Values preserve their structure, order and quoting",
        arguments: [
            ("a: 1\nb: '1'\nc: \"1\"\nd: |\n  1\n", "{a: 1, b: '1', c: '1', d: '1\n'}"),
            ("z: 1\na: [true, ~, {b: null}, [], {}]\n", "{z: 1, a: [true, -, {b: -}, [], {}]}"),
            ("a: &x {b: [1, 2]}\nc: *x\nd: &x 3\ne: *x\n", "{a: {b: [1, 2]}, c: {b: [1, 2]}, d: 3, e: 3}"),
            ("&k a: 1\nb: *k\n", "{a: 1, b: a}"),
            ("a: 1\n<<: {a: 2, b: 2}\n", "{b: 2, a: 1}"),
            (
                "- &x {a: 1}\n- &y {<<: *x, b: 1}\n- <<: [*y, {a: 2, c: 2}]\n",
                "[{a: 1}, {a: 1, b: 1}, {a: 1, b: 1, c: 2}]"
            ),
            ("'<<': {a: 1}\n", "{<<: {a: 1}}"),
            ("---\n---\na: 1\n---\n", "{a: 1}"),
            ("- a\n- - b\n  - c\n- d: e\n  f:\n", "[a, [b, c], {d: e, f: -}]"),
        ])
    func forms(text: String, expected: String) throws {
        #expect(try read(text).map(short) == expected)
    }

    @Test("Values and keys have their line and column")
    func locations() throws {
        let root = try #require(try read("a:\n  - x\n  -  {k: v}\n"))
        guard case .map(let members) = root.content, case .list(let values)? = members.first?.value.content,
            case .map(let inner)? = values.last?.content
        else {
            Issue.record("\(root)")
            return
        }
        #expect(root.location == YAMLLocation(line: 1, column: 1))
        #expect(values.map(\.location) == [YAMLLocation(line: 2, column: 5), YAMLLocation(line: 3, column: 6)])
        #expect(inner.map(\.location) == [YAMLLocation(line: 3, column: 7)])
        #expect(inner.map(\.value.location) == [YAMLLocation(line: 3, column: 10)])
    }

    /// Each line expands to nine copies of the previous one.
    private static let laughs =
        "a0: &a0 [x, x, x, x, x, x, x, x, x]\n"
        + (1...9).map { line in
            "a\(line): &a\(line) [" + Array(repeating: "*a\(line - 1)", count: 9).joined(separator: ", ") + "]\n"
        }.joined()

    /// Each line wraps the previous one in a list.
    private static let russianDolls =
        "a0: &a0 [x]\n" + (1...99).map { "a\($0): &a\($0) [*a\($0 - 1)]\n" }.joined()

    @Test(
        "Errors report their line and column",
        arguments: [
            ("a: ä\u{1}", 1, 5, "is not valid YAML: control characters are not allowed"),
            ("a: 1\nb: c: d", 2, 5, "is not valid YAML: mapping values are not allowed in this context"),
            ("x:\n  a: 1\n  b: 1\n  a: 2\n", 2, 3, "has a duplicate key: a"),
            ("a: 1\n<<: x\n", 2, 1, "has a merge key (<<) whose value is not a map or a list of maps"),
            ("a: 1\nb: *c\n", 2, 4, "is not valid YAML: found undefined alias"),
            ("a: &a [*a]\n", 1, 8, "is not valid YAML: found undefined alias"),
            (
                String(repeating: "[", count: 100), 1, 65, "is nested more than 64 levels deep"
            ),
            (russianDolls, 64, 12, "is nested more than 64 levels deep"),
            (laughs, 7, 10, "has more than 1048576 values after expanding aliases"),
        ])
    func errors(text: String, line: Int, column: Int, reason: String) {
        #expect(throws: YAMLError(location: YAMLLocation(line: line, column: column), reason: reason)) {
            try read(text)
        }
    }

    @Test("Limits are enforced exactly")
    func bounds() throws {
        var limits = YAMLLimits()
        limits.values = 5
        #expect(try read("a: [1, 2]", limits) != nil)
        #expect(throws: YAMLError.self) { try read("a: [1, 2, 3]", limits) }
        limits = YAMLLimits()
        limits.maxBytes = 4
        #expect(try read("a: 1", limits) != nil)
        #expect(throws: YAMLError.self) { try read("a: 12", limits) }
        limits = YAMLLimits()
        limits.depth = 2
        #expect(try read("a: [1]", limits) != nil)
        #expect(throws: YAMLError.self) { try read("a: [[]]", limits) }
    }

    @Test("Arbitrary input is parsed, or rejected with a valid location")
    func anything() {
        var random = SeededRandom(test: #function)
        let pieces = [
            "a", "b: ", "- ", "? ", ": ", "\n", "\n  ", "\n\t", "[", "]", "{", "}", ",", "&a ", "*a", "<<: ", "|\n",
            ">-\n",
            "'", "\"", "\\", "\\x4", "#", "!!str ", "!", "%YAML 1.1\n", "---\n", "...\n", "\u{FEFF}", "\u{0}", "é", "~",
        ].map { Array($0.utf8) }
        for _ in 0..<20_000 * SeededRandom.effort {
            var bytes = (0..<random.below(24)).flatMap { _ in pieces[random.below(pieces.count)] }
            if random.oneIn(8) { bytes += random.bytes(upTo: 8) }
            if random.oneIn(16) { bytes = [0xFF, 0xFE] + bytes }
            do throws(YAMLError) {
                _ = try YAMLReader.read(bytes)
            } catch {
                #expect(error.location.line >= 1 && error.location.column >= 1, "\(random.seed): \(bytes)")
                #expect(error.location.line <= bytes.count + 1, "\(random.seed): \(bytes)")
            }
        }
    }

    @Test("An empty file has no value", arguments: ["", "\n\n", "# nothing\n"])
    func empty(text: String) throws {
        #expect(try read(text) == nil)
    }
}

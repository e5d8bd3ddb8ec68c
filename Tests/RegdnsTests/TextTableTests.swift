import Basics
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Text on a terminal")
struct TextTableTests {
    @Test(
        "Text width matches the columns that terminals use",
        arguments: [
            ("abc", 3), ("", 0), ("é", 1), ("e\u{301}", 1), ("日本", 4), ("한글", 4), ("\u{1112}\u{1161}\u{11AB}", 2),
            ("👍", 2), ("👩‍👩‍👧", 2), ("🇩🇪", 2), ("❤\u{FE0F}", 2), ("…", 1), ("ａ", 2), ("a\u{200B}b", 2), ("ไก่", 2),
        ])
    func width(text: String, columns: Int) { #expect(TextWidth.of(text) == columns) }

    @Test(
        "Long text is truncated with an ellipsis at the end or in the middle",
        arguments: [
            ("abcdef", 6, "abcdef", "abcdef"), ("abcdef", 5, "abcd…", "ab…ef"), ("abcdef", 4, "abc…", "ab…f"),
            ("abcdef", 1, "…", "…"), ("abcdef", 0, "", ""), ("日本語", 4, "日…", "日…"), ("日本語", 5, "日本…", "日…語"),
            ("e\u{301}e\u{301}e\u{301}", 2, "e\u{301}…", "e\u{301}…"),
        ])
    func cut(text: String, limit: Int, end: String, middle: String) {
        #expect(TextWidth.cut(text, to: limit) == end)
        #expect(TextWidth.cut(text, to: limit, .middle) == middle)
        #expect(TextWidth.of(TextWidth.cut(text, to: limit, .middle)) <= limit)
    }

    private static let table = TextTable(
        columns: [
            .init(title: "NAME", cut: .middle), .init(title: "N", isNumber: true), .init(title: "ADDRESS"),
            .init(title: "KIND", defaultValue: "tcp"), .init(title: "NOTE", cut: .end, dropPriority: 1),
        ],
        rows: [
            ["a-name-that-is-rather-long", "7", "10.0.0.1:80", "tcp", "a note that says more than fits"],
            ["日本", "1024", .init("-", .down), "tcp", "-"],
        ])

    @Test("Output to a file is not truncated, and numbers are right-aligned")
    func whole() {
        #expect(
            Self.table.text(on: .none).split(separator: "\n") == [
                "NAME                           N  ADDRESS      KIND  NOTE",
                "a-name-that-is-rather-long     7  10.0.0.1:80  tcp   a note that says more than fits",
                "日本                        1024  -            tcp   -",
            ])
    }

    @Test("Lines fit any terminal width, and the least important columns are dropped first")
    func fits() {
        for columns in 24...100 {
            let lines = Self.table.lines(on: Screen(columns: columns))
            #expect(lines.allSatisfy { TextWidth.of($0) <= columns }, "\(columns): \(lines)")
            #expect(lines.count == 3 && lines[1].contains("10.0.0.1:80") && lines[2].contains("1024"), "\(lines)")
            // A column in which every row has the default value is hidden.
            #expect(!lines[0].contains("KIND"))
        }
        let lines = Self.table.lines(on: Screen(columns: 60))
        #expect(lines[0].contains("NOTE") && lines[1].hasSuffix("…"), "\(lines)")
        #expect(!Self.table.lines(on: Screen(columns: 30))[0].contains("NOTE"))
    }

    @Test(
        "Colour follows TERM, NO_COLOR and CLICOLOR",
        arguments: [
            (["TERM": "xterm"], true), (["TERM": "xterm", "NO_COLOR": ""], true), ([:], false),
            (["TERM": "xterm", "NO_COLOR": "1"], false), (["TERM": "dumb"], false),
            (["TERM": "xterm", "CLICOLOR": "0"], false), (["TERM": "xterm", "CLICOLOR": "1"], true),
        ] as [([String: String], Bool)])
    func colours(environment: [String: String], expected: Bool) {
        #expect(Screen.wantsColours(environment) == expected)
        let text = Self.table.text(on: Screen(columns: 100, hasColours: expected))
        #expect(text.contains("\u{1B}[31m-\u{1B}[0m") == expected)
    }

    @Test(
        "A suggestion is made only for a close misspelling",
        arguments: [
            ("wbe", "did you mean 'web'? "), ("databse", "did you mean 'database'? "), ("web", ""), ("zzz", ""),
            ("", ""),
        ])
    func suggestionText(word: String, expected: String) {
        #expect(EditDistance.suggestionText(word, among: ["web", "database"]) == expected)
        #expect(EditDistance.suggestionText(word, among: [String]()) == "")
    }
}

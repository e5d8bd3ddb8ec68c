import Testing

/// Project rules that the compiler does not check. A failure names the file, the line and the rule.
@Suite("Source hygiene")
struct TidyTests {
    // MARK: Sizes

    static let maxFileLines = 500
    static let maxLineLength = 120
    static let maxExecutableLines = 5_000

    @Test("Files and lines stay within their length limits")
    func lengths() {
        for file in SourceTree.sources + SourceTree.tests {
            let lines = file.lines
            let count = lines.count - (file.text.hasSuffix("\n") ? 1 : 0)
            #expect(count <= Self.maxFileLines, "\(file): split it by topic")
            let long = lines.indices.filter {
                lines[$0].utf8.count > Self.maxLineLength && lines[$0].count > Self.maxLineLength
            }
            #expect(long.isEmpty, "\(file): longer than \(Self.maxLineLength) columns: lines \(long.map { $0 + 1 })")
        }
    }

    @Test("The executable stays small")
    func executableSize() {
        let files = SourceTree.sources.filter { $0.path.hasPrefix("Sources/regdns/") }
        let count = files.reduce(0) { $0 + $1.lines.count - 1 }
        #expect((1..<Self.maxExecutableLines).contains(count), "features belong in their own modules")
    }

    // MARK: Traps

    /// The number of force unwraps, forced casts and forced tries allowed in `Sources`. Raise it only for a checked
    /// invariant that is explained in a comment.
    static let forceUnwrapsAllowed = 0

    @Test("The number of force unwraps does not grow")
    func forceUnwraps() {
        let found = SourceTree.code.flatMap { file in
            Self.forceUnwraps(in: file.text).map { "\(file):\($0)" }
        }
        #expect(found.count <= Self.forceUnwrapsAllowed, "\(found.joined(separator: ", "))")
    }

    /// Line numbers of `x!`, `as!` and `try!` in code without comments and strings.
    static func forceUnwraps(in code: String) -> [Int] {
        code.lines.enumerated().flatMap { index, line -> [Int] in
            guard String(line).containsBytes(of: "!") else { return [] }
            let bytes = Array(line.utf8)
            return bytes.indices.compactMap { offset in
                guard bytes[offset] == UInt8(ascii: "!"), offset > 0, Self.endsExpression(bytes[offset - 1]) else {
                    return nil
                }
                let next = offset + 1 < bytes.count ? bytes[offset + 1] : UInt8(ascii: " ")
                return next == UInt8(ascii: "=") ? nil : index + 1
            }
        }
    }

    private static func endsExpression(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: ")"), UInt8(ascii: "]"),
            UInt8(ascii: "}"), UInt8(ascii: "?"):
            true
        default: false
        }
    }

    @Test(
        "The force unwrap detector counts correctly",
        arguments: [
            ("a!", 1), ("f()![0]!", 2), ("a != b", 0), ("!a", 0), ("try! f()", 1), ("x as! Y", 1), ("a! == b", 1),
            ("(!a)", 0), ("#if !DEBUG", 0),
        ])
    func forceUnwrapDetector(code: String, count: Int) {
        #expect(Self.forceUnwraps(in: code).count == count)
    }

    @Test("Product code does not call fatalError")
    func fatalErrors() {
        for location in Self.locations(of: "fatalError(", in: SourceTree.code) {
            Issue.record("\(location): throw an error instead")
        }
    }

    // MARK: Unfinished work

    @Test("No file has a marker of unfinished work", arguments: ["TODO", "FIXME"])
    func markers(marker: String) {
        let suffixes = [".swift", ".c", ".h", ".sh", ".py", ".md", ".zone", ".yml", "run"]
        var files = ["Sources", "Tests", "scripts", "zones", ".ci", ".github", "Benchmarks"].flatMap {
            SourceTree.files(below: $0, ending: suffixes)
        }
        files += SourceTree.topLevelPages + ["Makefile", "Package.swift"].compactMap(SourceTree.file)
        // These two state the rule.
        files.removeAll { ["Tests/TidyTests/TidyTests.swift", "Tests/README.md"].contains($0.path) }
        for location in Self.locations(of: marker, in: files) { Issue.record("\(location): \(marker)") }
    }

    /// Returns `path:line` for each line that contains `text`.
    private static func locations(of text: String, in files: [SourceTree.File]) -> [String] {
        files.filter { $0.text.containsBytes(of: text) }.flatMap { file in
            file.lines.enumerated().filter { $0.element.contains(text) }.map { "\(file):\($0.offset + 1)" }
        }
    }
}

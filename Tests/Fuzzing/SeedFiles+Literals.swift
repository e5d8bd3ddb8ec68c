import Basics

extension SeedFiles {
    /// Returns the string literals of a Swift test file, so that its tables of cases serve as seeds. Literals that are
    /// joined with `+` count as one, and interpolations are not evaluated.
    static func literals(in path: String) throws -> [[UInt8]] {
        var rest = try bytes(path)[...]
        var literals: [[UInt8]] = []
        var lastSymbol: UInt8 = 0
        while let next = rest.first {
            let hashes = Array(rest.prefix { $0 == UInt8(ascii: "#") })
            if next == UInt8(ascii: "/"), rest.starts(with: "//".utf8) {
                rest = rest.drop { $0 != UInt8(ascii: "\n") }
            } else if rest.dropFirst(hashes.count).first == UInt8(ascii: "\"") {
                rest = rest.dropFirst(hashes.count)
                let start = lastSymbol == UInt8(ascii: "+") ? literals.popLast() ?? [] : []
                literals.append(start + literal(&rest, hashes: hashes))
                lastSymbol = 0
            } else {
                if next > UInt8(ascii: " ") { lastSymbol = next }
                rest.removeFirst()
            }
        }
        return literals
    }

    /// Decodes hexadecimal digits, ignoring spaces.
    static func hex(_ digits: some Sequence<UInt8>) -> [UInt8]? {
        HexText.decode(digits.filter { $0 != UInt8(ascii: " ") })
    }

    private static let escapes = Dictionary(uniqueKeysWithValues: zip("nrt0".utf8, "\n\r\t\0".utf8))

    /// Reads a literal from its opening quotes. `hashes` is the delimiter of a raw literal.
    private static func literal(_ rest: inout ArraySlice<UInt8>, hashes: [UInt8]) -> [UInt8] {
        let isMultiline = rest.starts(with: "\"\"\"\n".utf8)
        let (end, escape) = (Array((isMultiline ? "\"\"\"" : "\"").utf8) + hashes, [UInt8(ascii: "\\")] + hashes)
        rest = rest.dropFirst(isMultiline ? 4 : 1)
        var text: [UInt8] = []
        while let next = rest.first, next != end[0] || !rest.starts(with: end) {
            let isEscaped = next == escape[0] && rest.starts(with: escape)
            if isEscaped { rest = rest.dropFirst(escape.count) }
            if let byte = rest.popFirst() { text.append(isEscaped ? escapes[byte] ?? byte : byte) }
        }
        rest = rest.dropFirst(end.count)
        guard isMultiline else { return text }
        let lines = text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let indentation = lines.last?.count ?? 0
        return lines.dropLast().flatMap { $0.dropFirst(indentation) + [UInt8(ascii: "\n")] }
    }
}

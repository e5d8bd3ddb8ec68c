/// Writes strings so that `YAMLReader` reads them back unchanged.
package enum YAMLText {
    /// Returns a scalar, without quotes if it needs none even in a flow sequence.
    package static func scalar(_ text: String) -> String {
        let isPlain: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "./_-:=".contains($0)) }
        guard
            !isPlain || text.isEmpty || text.lowercased() == "null" || text.hasSuffix(":") || text.hasPrefix("-")
                || text.hasPrefix(":")
        else { return text }
        let escaped: [String] = text.unicodeScalars.map { scalar in
            if scalar == "\"" || scalar == "\\" { return "\\\(scalar)" }
            if (" "..."~").contains(scalar) || scalar.properties.isAlphabetic { return String(scalar) }
            return "\\U" + ("0000000" + String(scalar.value, radix: 16)).suffix(8)
        }
        return "\"" + escaped.joined() + "\""
    }

    /// Returns a flow sequence.
    package static func list(_ items: [String]) -> String { "[" + items.map(scalar).joined(separator: ", ") + "]" }
}

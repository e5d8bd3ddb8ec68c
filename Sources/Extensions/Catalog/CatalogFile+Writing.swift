package import JSON

extension CatalogFile {
    /// Returns the lines of a file with these entries.
    package static func lines(instances: [JSONValue], policies: [JSONValue], format: Format) -> [String] {
        let lists: [(String, [JSONValue])] =
            [("instances", instances)] + (policies.isEmpty ? [] : [("policies", policies)])
        guard format == .yaml else {
            var lines: [String] = ["{"]
            for (position, (name, items)) in lists.enumerated() {
                lines.append("  \"\(name)\": [")
                lines += items.enumerated().map { "    " + text(of: $1) + ($0 < items.count - 1 ? "," : "") }
                lines.append(position < lists.count - 1 ? "  ]," : "  ]")
            }
            return lines + ["}"]
        }
        return lists.flatMap { name, items in items.isEmpty ? ["\(name): []"] : ["\(name):"] + items.flatMap(block) }
    }

    /// One field per line, so that a change is easy to review.
    private static func block(of entry: JSONValue) -> [String] {
        let lines: [String] = (entry.objectValue ?? []).flatMap { name, value -> [String] in
            guard name == "checks", let checks = value.arrayValue else { return ["\(name): \(flow(value))"] }
            return ["checks:"] + checks.map { "- " + flow($0) }
        }
        return lines.enumerated().map { ($0 == 0 ? "- " : "  ") + $1 }
    }

    private static func flow(_ value: JSONValue) -> String {
        switch value {
        case .object(let fields): "{" + fields.map { "\(flow(.string($0))): \(flow($1))" }.joined(separator: ", ") + "}"
        case .array(let values): "[" + values.map(flow).joined(separator: ", ") + "]"
        case .string(let word) where isPlain(word): word
        default: text(of: value)
        }
    }

    /// Whether every YAML parser reads the word as a string without quotes.
    private static func isPlain(_ word: String) -> Bool {
        word.first?.isLetter == true
            && word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) }
            && !["true", "false", "null", "yes", "no", "on", "off", "y", "n"].contains(word.lowercased())
    }

    /// JSON, with escapes for the further characters that YAML does not allow.
    private static func text(of value: JSONValue) -> String {
        var text: String = ""
        for scalar in String(decoding: TerminalSafeJSON.escaped(value.serialized()), as: UTF8.self).unicodeScalars {
            let needsEscape: Bool = [0xfeff, 0xfffe, 0xffff].contains(scalar.value)
            text += needsEscape ? "\\u" + String(scalar.value, radix: 16) : String(scalar)
        }
        return text
    }
}

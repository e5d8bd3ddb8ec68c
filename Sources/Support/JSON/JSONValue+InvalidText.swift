extension JSONValue {
    /// Whether any string or field name contains U+FFFD, which the parsers substitute for invalid UTF-8.
    package var hasReplacementCharacter: Bool {
        switch self {
        case .string(let text): text.unicodeScalars.contains("\u{fffd}")
        case .array(let values): values.contains(where: \.hasReplacementCharacter)
        case .object(let fields):
            fields.contains { JSONValue.string($0.0).hasReplacementCharacter || $0.1.hasReplacementCharacter }
        case .null, .bool, .number: false
        }
    }
}

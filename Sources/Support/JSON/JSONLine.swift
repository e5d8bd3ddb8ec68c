/// Helpers for building and printing JSON.
extension JSONValue {
    package static func integer(_ number: Int) -> JSONValue { .number(String(number)) }

    package static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }

    /// The document as one line, with all control characters escaped.
    package var line: String { String(decoding: TerminalSafeJSON.escaped(serialized()), as: UTF8.self) }
}

import JSON
import RegistryStore

/// Helpers for building and printing JSON.
extension JSONValue {
    static func integer(_ number: Int) -> JSONValue { .number(String(number)) }

    static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }

    /// The document as one line, with all control characters escaped.
    var line: String { String(decoding: TerminalSafeJSON.escaped(serialized()), as: UTF8.self) }
}

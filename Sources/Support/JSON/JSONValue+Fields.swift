/// Lenient accessors for the fields of an object. A field that is absent or has another type is empty.
extension JSONValue {
    package func text(_ name: String) -> String { member(name)?.stringValue ?? "" }

    package func elements(_ name: String) -> [JSONValue] { member(name)?.arrayValue ?? [] }

    /// Returns the strings in an array field, and skips its other elements.
    package func strings(_ name: String) -> [String] { elements(name).compactMap(\.stringValue) }

    package func double(_ name: String) -> Double? { member(name)?.doubleValue }

    /// The object's fields, or nil if this is another type.
    package var objectValue: [(String, JSONValue)]? { if case .object(let fields) = self { fields } else { nil } }

    /// The number, or nil if this is another type.
    package var doubleValue: Double? { if case .number(let text) = self { Double(text) } else { nil } }
}

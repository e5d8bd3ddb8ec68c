import JSON

/// The lines that surround the entries of an export.
enum ExportFormat {
    static let format: String = "regdns registrations"
    static let version: Int = 1
    /// The last line of a complete response. Files do not have it.
    static let endLine: [UInt8] = Array(#"{"end":true}"#.utf8)

    /// Returns the first line of a file.
    ///
    /// - Parameter isIncomplete: Whether the node may have lacked entries.
    static func header(isIncomplete: Bool = false) -> [UInt8] {
        let fields: [(String, JSONValue)] = [("format", .string(format)), ("version", .integer(version))]
        return JSONValue.object(fields + (isIncomplete ? [("incomplete", .bool(true))] : [])).serialized()
    }
}

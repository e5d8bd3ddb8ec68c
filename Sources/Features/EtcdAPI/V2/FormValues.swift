import Basics

/// The parameters of a query string or URL-encoded form, parsed by the rules of Go's `net/url` and `net/http`.
///
/// Names and values are raw bytes after `+` and `%XX` are decoded. They are not validated as text.
struct FormValues {
    private static let formType: String = "application/x-www-form-urlencoded"

    private var fields: [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)] = []

    /// Parses a request's parameters. Form values take precedence over query values.
    ///
    /// - Parameters:
    ///   - form: The body if it is a URL-encoded form, otherwise empty.
    ///   - query: The raw query string, without the `?`.
    init(form: ArraySlice<UInt8>, query: ArraySlice<UInt8>) throws(V2Error) {
        fields.reserveCapacity(4)
        if let failure = append(form) ?? append(query) {
            throw V2Error(.invalidForm, cause: failure)
        }
    }

    /// Returns the first value of a parameter, or nil if it is absent.
    subscript(name: String) -> ArraySlice<UInt8>? {
        for index in fields.indices where fields[index].name.count == name.utf8.count {
            if fields[index].name.elementsEqual(name.utf8) { return fields[index].value }
        }
        return nil
    }

    /// Appends the fields of `text`. Returns Go's error message if it is malformed.
    private mutating func append(_ text: ArraySlice<UInt8>) -> String? {
        var failure: String?
        var start: Int = text.startIndex
        while start < text.endIndex {
            let field: ArraySlice<UInt8> = text[start...].prefix { $0 != UInt8(ascii: "&") }
            start = field.endIndex + 1
            if field.isEmpty { continue }
            if field.contains(UInt8(ascii: ";")) {
                failure = "invalid semicolon separator in query"
                continue
            }
            let name: ArraySlice<UInt8>
            let value: ArraySlice<UInt8>
            if let equals = field.firstIndex(of: UInt8(ascii: "=")) {
                (name, value) = (field[..<equals], field[(equals + 1)...])
            } else {
                (name, value) = (field, [])
            }
            do throws(PercentEncoding.EscapeError) {
                fields.append(
                    (
                        try PercentEncoding.decode(name, plusIsSpace: true),
                        try PercentEncoding.decode(value, plusIsSpace: true)
                    ))
            } catch {
                failure = failure ?? error.description
            }
        }
        return failure
    }

    /// Whether a body with this content type is a URL-encoded form. Throws Go's error for a malformed media type.
    ///
    /// - Parameter contentType: The `Content-Type` header, or an empty string if there is none.
    static func isForm(contentType: String) throws(V2Error) -> Bool {
        if contentType == formType { return true }
        if contentType.isEmpty { return false }
        let type = contentType.split(separator: ";", maxSplits: 1, omittingEmptySubsequences: false).first ?? ""
        // Trim spaces and tabs from both ends.
        let trimmed = type.utf8.drop { $0 == 0x20 || $0 == 0x09 }.reversed().drop { $0 == 0x20 || $0 == 0x09 }
            .reversed()
        let parts = trimmed.split(separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = parts.first, !first.isEmpty else {
            throw V2Error(.invalidForm, cause: "mime: no media type")
        }
        guard first.allSatisfy(isTokenByte) else {
            throw V2Error(.invalidForm, cause: "mime: expected slash after first token")
        }
        guard parts.count == 2 else { return false }
        guard let lead = parts[1].first, isTokenByte(lead) else {
            throw V2Error(.invalidForm, cause: "mime: expected token after slash")
        }
        guard parts[1].allSatisfy(isTokenByte) else {
            throw V2Error(.invalidForm, cause: "mime: unexpected content after media subtype")
        }
        // Compare in ASCII lowercase.
        return trimmed.map { $0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0 }.elementsEqual(formType.utf8)
    }

    /// Whether `byte` is allowed in a token (RFC 2045 §5.1).
    private static func isTokenByte(_ byte: UInt8) -> Bool {
        byte > 0x20 && byte < 0x7F && !"()<>@,;:\\\"/[]?=".utf8.contains(byte)
    }
}

/// Percent-encoding and decoding that match Go's `net/url`.
enum PercentEncoding {
    /// A `%` that is not followed by two hexadecimal digits.
    struct EscapeError: Error, CustomStringConvertible {
        /// The `%` and up to two bytes after it.
        let text: [UInt8]

        var description: String {
            var quoted = ""
            for byte in text {
                switch byte {
                case UInt8(ascii: "\""), UInt8(ascii: "\\"): quoted += "\\" + String(UnicodeScalar(byte))
                case 0x20..<0x7F: quoted += String(UnicodeScalar(byte))
                default: quoted += "\\x" + HexText.lower([byte])
                }
            }
            return "invalid URL escape \"\(quoted)\""
        }
    }

    static func decode(_ text: ArraySlice<UInt8>, plusIsSpace: Bool) throws(EscapeError) -> ArraySlice<UInt8> {
        guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else { return text }
        return try PercentText.decode(text, plusIsSpace: plusIsSpace) { (offset) throws(EscapeError) in
            throw EscapeError(text: Array(text[offset..<min(offset + 3, text.endIndex)]))
        }[...]
    }

    /// Encodes a path as Go's `url.URL` does.
    static func encodePath(_ path: [UInt8]) -> String {
        let text = PercentText.encode(path) { PercentText.isUnreserved($0) || "$&+,/:;=@".utf8.contains($0) }
        return String(decoding: text, as: UTF8.self)
    }
}

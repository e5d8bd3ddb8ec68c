/// Parses and sanitizes header values (RFC 9110).
package enum HeaderText {
    /// Returns the text without leading and trailing spaces and tabs.
    package static func trimmed(_ text: some StringProtocol) -> Substring {
        var view = Substring(text)
        while let first = view.first, first == " " || first == "\t" { view.removeFirst() }
        while let last = view.last, last == " " || last == "\t" { view.removeLast() }
        return view
    }

    /// Whether a Content-Type names JSON in UTF-8: `application/json` in any case, charset absent or UTF-8.
    package static func isJSON(contentType: String?) -> Bool {
        guard let contentType else { return false }
        if contentType == "application/json" { return true }
        let parts = contentType.split(separator: ";").map { trimmed($0).lowercased() }
        guard parts.first == "application/json" else { return false }
        return parts.dropFirst().allSatisfy { parameter in
            guard parameter.hasPrefix("charset") else { return true }
            let value = parameter.dropFirst("charset".count).filter { $0 != "\"" && $0 != " " && $0 != "=" }
            return value == "utf-8"
        }
    }

    /// Whether an Accept-Encoding allows gzip (RFC 9110 section 12.5.3): listed with a weight above 0.
    package static func acceptsGzip(_ acceptEncoding: String?) -> Bool {
        guard let acceptEncoding, acceptEncoding.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "z") }) else {
            return false
        }
        // Most clients name it first, without a weight.
        if acceptEncoding == "gzip" || acceptEncoding.utf8.starts(with: "gzip,".utf8) { return true }
        for element in acceptEncoding.split(separator: ",") {
            let parts = element.split(separator: ";").map { trimmed($0).lowercased() }
            guard let coding = parts.first else { continue }
            let refused = parts.dropFirst().contains { parameter in
                parameter.hasPrefix("q=") && parameter.dropFirst(2).allSatisfy { $0 == "0" || $0 == "." }
            }
            if coding == "gzip" { return !refused }
        }
        return false
    }

    /// Returns whether a comma-separated list contains the lowercase `word`, ignoring case.
    package static func list(_ field: String?, contains word: String) -> Bool {
        guard let field else { return false }
        return field.split(separator: ",").contains { trimmed($0).lowercased() == word }
    }

    /// Sanitizes text for a header value: replaces bytes outside printable ASCII with `?` and truncates to `limit`
    /// bytes.
    package static func fieldValue(_ text: String, limit: Int = 300) -> String {
        let bytes = text.utf8.prefix(limit).map { byte in (0x20...0x7e).contains(byte) ? byte : UInt8(ascii: "?") }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension StringProtocol {
    /// Compares the UTF-8 bytes, as Go does. `==` would treat canonically equivalent strings as equal.
    package func isExactly(_ other: some StringProtocol) -> Bool { utf8.elementsEqual(other.utf8) }
}

extension String {
    /// The same for two strings. Other modules cannot specialize the generic form, which is many times slower.
    package func isExactly(_ other: String) -> Bool { utf8.count == other.utf8.count && utf8.elementsEqual(other.utf8) }
}

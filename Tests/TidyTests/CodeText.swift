/// Strips comments and string contents from Swift source.
enum CodeText {
    /// Returns the source without comments and with empty string literals, preserving line numbers.
    static func code(_ text: String) -> String {
        let source = Array(text.utf8)
        let (slash, quote) = (UInt8(ascii: "/"), UInt8(ascii: "\""))
        let (backslash, newline) = (UInt8(ascii: "\\"), UInt8(ascii: "\n"))
        var result: [UInt8] = []
        var index = 0
        func isAt(_ delimiter: String) -> Bool { source[index...].starts(with: delimiter.utf8) }
        func skip(from opening: String, through closing: String, allowsEscapes: Bool) {
            let first = closing.utf8.first
            index += opening.utf8.count
            while index < source.count, source[index] != first || !isAt(closing) {
                if allowsEscapes, source[index] == backslash, index + 1 < source.count { index += 1 }
                if source[index] == newline { result.append(newline) }
                index += 1
            }
            index += closing.utf8.count
        }
        while index < source.count {
            let byte = source[index]
            if byte == slash, isAt("//") {
                while index < source.count, source[index] != newline { index += 1 }
            } else if byte == slash, isAt("/*") {
                skip(from: "/*", through: "*/", allowsEscapes: false)
            } else if byte == quote {
                let delimiter = isAt("\"\"\"") ? "\"\"\"" : "\""
                skip(from: delimiter, through: delimiter, allowsEscapes: true)
                result += [quote, quote]
            } else {
                result.append(byte)
                index += 1
            }
        }
        return String(decoding: result, as: UTF8.self)
    }
}

/// Splits text in the syntax of `named.conf` into tokens, and skips its three styles of comments.
struct KeyFileLexer {
    enum Token: Equatable {
        /// A word, or a quoted string without its quotes.
        case text(String)
        case punctuation(Unicode.Scalar)
    }

    private var rest: ArraySlice<Unicode.Scalar>
    private var currentLine = 1
    /// The line on which the last token began.
    private(set) var line = 1

    /// - Parameter text: Its line endings must be line feeds, as `TextDecoder` produces them.
    init(_ text: String) { rest = ArraySlice(text.unicodeScalars) }

    /// Returns the next token, or nil at the end of the text.
    mutating func next() throws(TSIGKeyFile.SyntaxError) -> Token? {
        try skipSpaceAndComments()
        guard let first = rest.first else { return nil }
        line = currentLine
        if Self.isPunctuation(first) { return .punctuation(rest.removeFirst()) }
        guard first == "\"" else {
            // Unquoted base64 may contain `//`, so that starts a comment only before a token.
            return .text(take { !Self.isSpace($0) && !Self.isPunctuation($0) && $0 != "\"" && $0 != "#" })
        }
        rest.removeFirst()
        let text = take { $0 != "\"" && $0 != ";" }
        guard rest.popFirst() == "\"" else { throw .init(line: line, why: "the closing quote is missing") }
        return .text(text)
    }

    private mutating func skipSpaceAndComments() throws(TSIGKeyFile.SyntaxError) {
        while true {
            _ = take(while: Self.isSpace)
            if rest.first == "#" || rest.starts(with: "//".unicodeScalars) {
                _ = take { $0 != "\n" }
            } else if rest.starts(with: "/*".unicodeScalars) {
                let start = currentLine
                rest.removeFirst(2)
                while !rest.starts(with: "*/".unicodeScalars) {
                    guard let scalar = rest.popFirst() else { throw .init(line: start, why: "the comment has no end") }
                    if scalar == "\n" { currentLine += 1 }
                }
                rest.removeFirst(2)
            } else {
                return
            }
        }
    }

    private mutating func take(while isIncluded: (Unicode.Scalar) -> Bool) -> String {
        let taken = rest.prefix(while: isIncluded)
        rest = rest.dropFirst(taken.count)
        currentLine += taken.count { $0 == "\n" }
        return String(String.UnicodeScalarView(taken))
    }

    private static func isPunctuation(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "{" || scalar == "}" || scalar == ";"
    }

    /// Concatenated files can have a byte order mark in the middle.
    static func isSpace(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isWhitespace || scalar == "\u{feff}" || scalar == "\u{200b}"
    }
}

/// One token of a zone file entry, with its escapes unresolved.
public struct TextToken: Hashable, Sendable {
    /// The octets between the blanks, or between the quotes.
    public var octets: ArraySlice<UInt8>
    /// Whether the token was quoted.
    public var isQuoted: Bool

    /// Creates a token from the octets as they appear in the file.
    public init(octets: ArraySlice<UInt8>, isQuoted: Bool = false) {
        self.octets = octets
        self.isQuoted = isQuoted
    }

    /// The token for error messages, truncated to 80 octets and with unprintable octets replaced.
    public var text: String {
        let shown = octets.prefix(80).map { (0x20...0x7e).contains($0) ? $0 : 0x3f }
        return String(decoding: shown, as: UTF8.self) + (octets.count > 80 ? "…" : "")
    }
}

/// Splits a zone file into entries and tokens, handling comments, quotes and multi-line parentheses (RFC 1035 §5.1).
///
/// A carriage return is whitespace, unless the file has no line feeds, in which case it ends a line. A leading byte
/// order mark is skipped. Lexing the whole file takes O(length).
public struct MasterFileLexer: Sendable {
    /// A syntax error in a zone file.
    public enum SyntaxError: Error, Hashable, Sendable {
        /// A quoted string is not closed before the end of the line.
        case openQuote(line: Int)
        /// A `(` is still open at the end of the file, or a `)` has no matching `(`.
        case unbalancedParenthesis(line: Int)
        /// An entry has more tokens than any record needs.
        case tooManyItems(line: Int)
    }

    /// The maximum number of tokens in one entry.
    public static let maxItems = 16_384

    private let octets: [UInt8]
    private var at = 0
    private var nextLine = 1
    /// The 1-based line on which the most recent entry starts.
    public private(set) var line = 0
    /// Whether the most recent entry starts with whitespace, which means that it has the previous entry's owner.
    public private(set) var startsWithBlank = false

    /// Starts at the beginning of a file.
    public init(_ octets: [UInt8]) {
        let hasLines = octets.contains(Self.newline) || !octets.contains(Self.carriageReturn)
        self.octets = hasLines ? octets : octets.map { $0 == Self.carriageReturn ? Self.newline : $0 }
        at = octets.starts(with: Self.byteOrderMark) ? Self.byteOrderMark.count : 0
    }

    /// Replaces `tokens` with those of the next non-empty entry. Returns false at the end of the file.
    public mutating func next(into tokens: inout [TextToken]) throws(SyntaxError) -> Bool {
        repeat {
            guard at < octets.count else { return false }
            tokens.removeAll(keepingCapacity: true)
            line = nextLine
            startsWithBlank = Self.isBlank(octets[at])
            try readEntry(into: &tokens)
        } while tokens.isEmpty
        return true
    }

    private mutating func readEntry(into tokens: inout [TextToken]) throws(SyntaxError) {
        var depth = 0
        while at < octets.count {
            let octet = octets[at]
            switch octet {
            case Self.newline:
                at += 1
                nextLine += 1
                if depth == 0 { return }
            case 0x20, 0x09, Self.carriageReturn: at += 1
            case Self.semicolon: skipComment()
            case Self.open:
                depth += 1
                at += 1
            case Self.close:
                guard depth > 0 else { throw .unbalancedParenthesis(line: nextLine) }
                depth -= 1
                at += 1
            default:
                guard tokens.count < Self.maxItems else { throw .tooManyItems(line: nextLine) }
                tokens.append(octet == Self.quote ? try quoted() : bare())
            }
        }
        guard depth == 0 else { throw .unbalancedParenthesis(line: line) }
    }

    private mutating func skipComment() {
        while at < octets.count, octets[at] != Self.newline { at += 1 }
    }

    /// Reads an unquoted token.
    private mutating func bare() -> TextToken {
        let start = at
        while at < octets.count {
            let octet = octets[at]
            if octet == Self.backslash, at + 1 < octets.count, octets[at + 1] != Self.newline {
                at += 2
                continue
            }
            // No delimiter is greater than `;`, so letters skip the second test.
            if octet <= Self.semicolon, Self.endsBareItem(octet) { break }
            at += 1
        }
        return TextToken(octets: octets[start..<at])
    }

    private mutating func quoted() throws(SyntaxError) -> TextToken {
        at += 1
        let start = at
        let line = nextLine
        while at < octets.count, octets[at] != Self.newline {
            if octets[at] == Self.quote {
                at += 1
                return TextToken(octets: octets[start..<(at - 1)], isQuoted: true)
            }
            let isEscape = octets[at] == Self.backslash && at + 1 < octets.count
            // An escaped newline is part of the string.
            if isEscape, octets[at + 1] == Self.newline { nextLine += 1 }
            at += isEscape ? 2 : 1
        }
        throw .openQuote(line: line)
    }

    private static func isBlank(_ octet: UInt8) -> Bool { octet == 0x20 || octet == 0x09 }

    private static func endsBareItem(_ octet: UInt8) -> Bool {
        switch octet {
        case 0x20, 0x09, Self.carriageReturn, newline, quote, open, close, semicolon: true
        default: false
        }
    }

    private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]
    private static let newline: UInt8 = 0x0a
    private static let carriageReturn: UInt8 = 0x0d
    private static let quote: UInt8 = 0x22
    private static let open: UInt8 = 0x28
    private static let close: UInt8 = 0x29
    private static let semicolon: UInt8 = 0x3b
    private static let backslash: UInt8 = 0x5c
}

/// How many columns text takes on a terminal, and how it is made to fit.
enum TextWidth {
    /// Splits text at white space into lines of at most `columns`. A longer word gets a line of its own.
    static func wrapped(_ text: String, to columns: Int) -> [String] {
        var lines: [String] = []
        for word in text.split(whereSeparator: \.isWhitespace).map({ String($0) }) {
            if let last = lines.last, of(last) + 1 + of(word) <= columns {
                lines[lines.count - 1] = last + " " + word
            } else {
                lines.append(word)
            }
        }
        return lines
    }

    /// Where a text that is too long loses what is too much.
    enum Cut: Hashable, Sendable {
        /// Its beginning says most.
        case end
        /// Its end says as much as its beginning.
        case middle
    }

    static let ellipsis = "…"

    static func of(_ text: String) -> Int {
        // Letters, digits and signs of ASCII, which are nearly all.
        if text.utf8.allSatisfy({ 0x20..<0x7F ~= $0 }) { return text.utf8.count }
        return text.reduce(0) { $0 + of($1) }
    }

    /// Wide characters take two columns, marks that combine with others none.
    static func of(_ character: Character) -> Int {
        var columns = 0
        for scalar in character.unicodeScalars {
            // Parts of one picture are drawn as one, however many they are.
            if scalar.properties.isEmojiPresentation || scalar.value == 0xFE0F { return 2 }
            columns += of(scalar)
        }
        return columns
    }

    private static func of(_ scalar: Unicode.Scalar) -> Int {
        if scalar.value < 0x300 { return 1 }
        switch scalar.properties.generalCategory {
        case .nonspacingMark, .enclosingMark, .format: return 0
        default: break
        }
        // Vowels and finals of Hangul stand in the square of their first letter.
        if 0x1160...0x11FF ~= scalar.value || 0xD7B0...0xD7FF ~= scalar.value { return 0 }
        return wide.contains { $0 ~= scalar.value } ? 2 : 1
    }

    /// What Unicode's East Asian Width calls wide or full width (UAX #11), by blocks.
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0x4DBF, 0x4E00...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3,
        0xF900...0xFAFF, 0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x16FE0...0x18DFF,
        0x1AFF0...0x1B2FF, 0x1F200...0x1F2FF, 0x20000...0x3FFFD,
    ]

    /// The text in at most so many columns, with an ellipsis for what is left out.
    static func cut(_ text: String, to limit: Int, _ cut: Cut = .end) -> String {
        guard of(text) > limit else { return text }
        guard limit > 1 else { return limit == 1 ? ellipsis : "" }
        let tail = cut == .middle ? (limit - 1) / 2 : 0
        let end = fitting(text.reversed(), tail).reversed()
        return String(fitting(text, limit - 1 - tail)) + ellipsis + String(end)
    }

    /// As many characters from the beginning as fit.
    private static func fitting(_ characters: some Sequence<Character>, _ limit: Int) -> [Character] {
        var left = limit
        var taken: [Character] = []
        for character in characters {
            left -= of(character)
            if left < 0 { break }
            taken.append(character)
        }
        return taken
    }

    /// The text followed by blanks, or behind them, up to a width.
    static func padded(_ text: String, to width: Int, atStart: Bool = false) -> String {
        let blanks = String(repeating: " ", count: max(0, width - of(text)))
        return atStart ? blanks + text : text + blanks
    }
}

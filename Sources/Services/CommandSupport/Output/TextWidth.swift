/// Measures, truncates and pads text in terminal columns.
package enum TextWidth {
    /// Splits text at white space into lines of at most `columns`. A longer word gets a line of its own.
    package static func wrapped(_ text: String, to columns: Int) -> [String] {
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

    /// Where to truncate text that is too long.
    package enum Cut: Hashable, Sendable {
        /// Keep the beginning.
        case end
        /// Keep the beginning and the end.
        case middle
    }

    static let ellipsis = "…"

    package static func of(_ text: String) -> Int {
        // Fast path for printable ASCII.
        if text.utf8.allSatisfy({ 0x20..<0x7F ~= $0 }) { return text.utf8.count }
        return text.reduce(0) { $0 + of($1) }
    }

    /// Returns the width of a character. Wide characters take two columns and combining marks take none.
    static func of(_ character: Character) -> Int {
        var columns = 0
        for scalar in character.unicodeScalars {
            // An emoji sequence is drawn as one glyph, however many scalars it has. U+FE0F selects the emoji form.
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
        // Hangul vowels and final consonants combine with the leading consonant.
        if 0x1160...0x11FF ~= scalar.value || 0xD7B0...0xD7FF ~= scalar.value { return 0 }
        return wide.contains { $0 ~= scalar.value } ? 2 : 1
    }

    /// The blocks whose East Asian Width is Wide or Fullwidth (UAX #11).
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0x4DBF, 0x4E00...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3,
        0xF900...0xFAFF, 0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x16FE0...0x18DFF,
        0x1AFF0...0x1B2FF, 0x1F200...0x1F2FF, 0x20000...0x3FFFD,
    ]

    /// Truncates `text` to at most `limit` columns, marking the omission with an ellipsis.
    static func cut(_ text: String, to limit: Int, _ cut: Cut = .end) -> String {
        guard of(text) > limit else { return text }
        guard limit > 1 else { return limit == 1 ? ellipsis : "" }
        let tail = cut == .middle ? (limit - 1) / 2 : 0
        let end = fitting(text.reversed(), tail).reversed()
        return String(fitting(text, limit - 1 - tail)) + ellipsis + String(end)
    }

    /// Returns the longest prefix that fits in `limit` columns.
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

    /// Pads `text` with spaces to `width` columns, on the left if `atStart` is true and otherwise on the right.
    package static func padded(_ text: String, to width: Int, atStart: Bool = false) -> String {
        let blanks = String(repeating: " ", count: max(0, width - of(text)))
        return atStart ? blanks + text : text + blanks
    }
}

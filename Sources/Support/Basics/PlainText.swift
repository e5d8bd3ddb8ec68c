/// Helpers for text that is written to a terminal or a log.
package enum PlainText {
    /// Replaces every control character with a visible escape, so that the text stays on one line and cannot control
    /// the terminal or reorder what it shows.
    package static func oneLine(_ text: String) -> String {
        guard text.unicodeScalars.contains(where: isControl) else { return text }
        var result = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\n": result += "\\n"
            case "\t": result += "\\t"
            case "\r": result += "\\r"
            default:
                if isControl(scalar) {
                    result += "\\u{" + String(scalar.value, radix: 16) + "}"
                } else {
                    result.unicodeScalars.append(scalar)
                }
            }
        }
        return result
    }

    /// Quotes user input for an error message, truncated to `limit` characters.
    package static func quoted(_ text: String, limit: Int = 60) -> String {
        text.count <= limit ? "'\(text)'" : "'\(text.prefix(limit))…'"
    }

    /// Removes the leading and trailing characters for which `shouldTrim` returns true.
    package static func trimmed(_ text: some StringProtocol, _ shouldTrim: (Character) -> Bool) -> String {
        String(text.drop(while: shouldTrim).reversed().drop(while: shouldTrim).reversed())
    }

    /// Whether a character is a C0 or C1 control, DEL, a line or paragraph separator, or a bidirectional control
    /// (Unicode's `Bidi_Control` property).
    package static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case ..<0x20, 0x7F...0x9F, 0x61C, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069: true
        default: false
        }
    }
}

extension PlainText {
    /// Formats a fraction as a whole percentage. Only exactly 0 and 1 become `0%` and `100%`.
    package static func percentage(_ fraction: Double) -> String {
        guard fraction > 0, fraction < 1 else { return fraction > 0 ? "100%" : "0%" }
        return fraction < 0.01 ? "<1%" : fraction > 0.99 ? ">99%" : "\(Int(100 * fraction + 0.5))%"
    }
}

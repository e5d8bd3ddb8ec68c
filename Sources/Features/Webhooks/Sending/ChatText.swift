import Basics

/// Formats the text of users for Slack and Mattermost, so that it causes no mention and no link.
enum ChatText {
    private static let maxScalars: Int = 160
    private static let zeroWidthSpace: Unicode.Scalar = "\u{200B}"

    /// Returns the text as inline code, in which Mattermost interprets nothing.
    ///
    /// Slack interprets `<…>` and links host names even there, and its escapes would show in Mattermost. Such
    /// characters are therefore replaced by similar ones, or separated from what follows.
    static func code(_ text: String) -> String {
        let scalars: [Unicode.Scalar] = Array(text.unicodeScalars.prefix(maxScalars + 1))
        var result = String.UnicodeScalarView()
        for (scalar, next) in zip(scalars.prefix(maxScalars), scalars.dropFirst() + [" "]) {
            switch scalar {
            case "`": result.append("'")
            case "<": result.append("‹")
            case ">": result.append("›")
            case "@", "]", "&", "~", "#": result.append(contentsOf: [scalar, zeroWidthSpace])
            // An IP address with a port is not linked, and users copy it.
            case ".", ":":
                result.append(scalar)
                if next != " ", !("0"..."9").contains(next) { result.append(zeroWidthSpace) }
            default: result.append(PlainText.isControl(scalar) ? " " : scalar)
            }
        }
        return "`\(result.isEmpty ? " " : String(result))\(scalars.count > maxScalars ? "…" : "")`"
    }
}

/// Builds the text that `--help` prints below a command's one-line summary.
enum CommandHelp {
    /// The description followed by a list of example command lines.
    ///
    /// ArgumentParser wraps text to the terminal's width, so a paragraph must not contain line breaks. Keep each
    /// example under 78 columns, because a wrapped example cannot be copied.
    static func discussion(_ description: String = "", examples: String...) -> String {
        let list = (["EXAMPLES:"] + examples.map { "  " + $0 }).joined(separator: "\n")
        return description.isEmpty ? list : description + "\n\n" + list
    }
}

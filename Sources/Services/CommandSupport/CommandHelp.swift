import Settings

/// Builds the text that `--help` prints below a command's one-line summary.
package enum CommandHelp {
    /// The description followed by a list of example command lines.
    ///
    /// ArgumentParser wraps text to the terminal's width, so a paragraph must not contain line breaks. Keep each
    /// example under 78 columns, because a wrapped example cannot be copied.
    package static func discussion(_ description: String = "", examples: String...) -> String {
        let list = (["EXAMPLES:"] + examples.map { "  " + $0 }).joined(separator: "\n")
        return description.isEmpty ? list : description + "\n\n" + list
    }

    /// Builds the help text of an emulated program, which ArgumentParser does not format.
    ///
    /// - Parameter sections: Paragraphs from `wrap` and tables from `GoFlags.help`.
    package static func page(_ sections: String..., example: String) -> String {
        (sections.filter { !$0.isEmpty } + ["Example:\n  " + example]).joined(separator: "\n\n")
    }

    /// Wraps a paragraph to the terminal's width. Lines after the first are indented by `indent` columns, and the first
    /// line is assumed to start at that column.
    package static func wrap(_ text: String, indent: Int = 0) -> String {
        let columns =
            ProcessEnvironment.environment["COLUMNS"].flatMap { Int($0) } ?? Screen.standardOutput.columns ?? 80
        return TextWidth.wrapped(text, to: max(columns, indent + 20) - indent - 1)
            .joined(separator: "\n" + String(repeating: " ", count: indent))
    }
}

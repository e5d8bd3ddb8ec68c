import Basics

/// Formats the arguments of a command that users can copy.
package enum ShellWord {
    /// Returns `text`, in quotes if a shell would interpret it.
    package static func quoted(_ text: String) -> String {
        let isPlain: Bool = text.utf8.allSatisfy { PercentText.isUnreserved($0) || "/:,".utf8.contains($0) }
        return isPlain ? text : "'" + text.replacing("'", with: #"'\''"#) + "'"
    }
}

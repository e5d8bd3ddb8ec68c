import ArgumentParser

extension CompletionKind {
    /// Returns the shell completion for a value with the given help placeholder.
    static func of(placeholder: String) -> CompletionKind {
        switch placeholder {
        case "FILE": .file()
        case "DIR": .directory
        case "BOOL": .list(["true", "false"])
        default:
            placeholder.contains("|") ? .list(placeholder.split(separator: "|").map(String.init)) : .default
        }
    }
}

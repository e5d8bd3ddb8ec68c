import Basics
import CommandSupport
import Glibc
import ServerRuntime
import Settings

/// The prompts of an import or a restore.
struct Confirmation {
    let command: String
    /// The input file, or `-` for standard input.
    let path: String

    var canPrompt: Bool { path != "-" && TerminalDevice.isTerminal(STDIN_FILENO) }

    /// Throws unless the user agrees.
    func ask(_ prompt: String) throws(UserError) {
        StandardStreams.error(Array("\(prompt) [y/N] ".utf8))
        let reply = PlainText.trimmed(readLine() ?? "") { $0.isWhitespace }
        guard ["y", "yes"].contains(reply.lowercased()) else {
            throw UserError(.refused, what: command, why: "cancelled", remedy: "nothing was changed")
        }
    }

    /// Without a terminal the command continues, because the keys may as well be those of regdns's own etcd clients.
    ///
    /// - Parameter list: Prints the keys before a prompt.
    func warn(aboutSharedKeys count: Int, prompts: Bool, list: () -> Void = {}) throws(UserError) {
        guard count > 0 else { return }
        // An import may also create them.
        let (does, doIt): (String, String) = command == "restore" ? ("rolls back", "Roll back") : ("changes", "Change")
        let notice = UserError(
            what: command, why: "\(does) \(count) etcd \(count == 1 ? "key" : "keys") outside --path-prefix",
            remedy: "add --skip-shared-keys if other applications use the etcd cluster")
        StandardStreams.printError(notice.description)
        guard canPrompt, prompts else { return }
        list()
        try ask("\(doIt) these keys too?")
    }
}

import ArgumentParser
import Basics
import Settings

/// Turns ArgumentParser's failures into one line that suggests what the user may have meant.
enum UsageError {
    /// What other programs call a command, by the name that it has here.
    private static let synonyms: [String: [String]] = [
        "list": ["ls", "ps", "services"], "delete": ["rm", "del", "remove", "deregister", "unregister"],
        "add": ["register", "create"], "get": ["show", "inspect", "instances"], "set": ["update", "edit"],
        "put": ["set", "write"], "lookup": ["dig", "resolve", "query"], "serve": ["server", "agent", "start"],
        "drain": ["maint"], "members": ["nodes", "peers"], "status": ["info"], "watch": ["events"],
        "backup": ["snapshot"], "check-config": ["validate"],
    ]

    /// What other programs or commands call an option, with the way to write it in a command that has the option.
    private static let optionSynonyms: [String: String] = [
        "--json": "--output json", "-j": "--output json", "--table": "--output table", "--format": "--output",
        "-o": "--output", "--tag": "--with-tag", "--with-tag": "--tag",
    ]

    static func describe(_ error: any Error, in arguments: [String]) -> UserError {
        let (path, command, children) = RegdnsCommand.path(arguments)
        let next: String? = arguments.dropFirst(path.count).first
        var why: String =
            RegdnsCommand.message(for: error).split(separator: "\n").first.map(String.init) ?? "cannot be parsed"
        var similarOption: String?
        if let mark = why.firstRange(of: ". Did you mean ") {
            similarOption = quotedWord(in: why[mark.upperBound...])
            why = String(why[..<mark.lowerBound])
        }
        if why.hasSuffix(".") { why.removeLast() }
        var suggestion: String = ""
        if let next, !children.isEmpty, !next.hasPrefix("-") {
            if path.isEmpty { why = "\(PlainText.quoted(next)) is not a regdns command" }
            suggestion = self.suggestion(forCommand: next, after: path, among: children)
        } else if path.isEmpty, let name = arguments.first(where: children.contains) {
            suggestion = "put the options after \(PlainText.quoted(name)), or "
        } else if why.hasPrefix("Unknown option"), let option = quotedWord(in: why[...]) {
            suggestion = self.suggestion(forOption: option, of: command, similar: similarOption)
        }
        let help: String = (["regdns"] + path + ["--help"]).joined(separator: " ")
        return UserError(what: "command line", why: why, remedy: suggestion + "see '\(help)'")
    }

    private static func suggestion(forCommand word: String, after path: [String], among names: [String]) -> String {
        if path.isEmpty, word == "version" { return didYouMean("regdns --version") }
        if let name = name(meantBy: word, among: names) { return didYouMean(name) }
        // `keys` manages gossip keys, but sounds like the key-value store.
        if path == ["keys"], let name = name(meantBy: word, among: RegdnsCommand.path(["kv"]).children),
            RegdnsCommand.path([]).children.contains("kv")
        {
            return didYouMean("regdns kv \(name)")
        }
        return EditDistance.suggestionText(word, among: path.isEmpty ? names + ["help"] : names)
    }

    private static func name(meantBy word: String, among names: [String]) -> String? {
        names.first { $0 == word } ?? names.first { synonyms[$0]?.contains(word) == true }
    }

    /// - Parameter similar: ArgumentParser's own suggestion, which can differ in three letters out of four.
    private static func suggestion(forOption option: String, of command: any ParsableCommand.Type, similar: String?)
        -> String
    {
        let word = String(option.prefix { $0 != "=" })
        if let other = optionSynonyms[word],
            RegdnsCommand.helpMessage(for: command).contains("  \(other.prefix { $0 != " " }) ")
        {
            return didYouMean(other)
        }
        guard let similar else { return "" }
        let (typed, known) = (String(word.drop { $0 == "-" }), String(similar.drop { $0 == "-" }))
        let isClose: Bool =
            known.hasPrefix(typed) || typed.hasPrefix(known)
            || !EditDistance.suggestionText(typed, among: [known]).isEmpty
        return isClose ? didYouMean(similar) : ""
    }

    private static func didYouMean(_ text: String) -> String { "did you mean \(PlainText.quoted(text))? " }

    private static func quotedWord(in text: Substring) -> String? {
        text.split(separator: "'", omittingEmptySubsequences: false).dropFirst().first.map(String.init)
    }
}

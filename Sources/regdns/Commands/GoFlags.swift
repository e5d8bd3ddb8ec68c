/// A command line as programs in Go read theirs: flags first, each with one dash or two, as `-name value` or
/// `-name=value`; the first word that is none begins the rest.
struct GoFlags {
    struct Flag: Sendable {
        let name: String
        /// For the program's help.
        let meaning: String
        /// Whether it stands alone for `true`.
        var isSwitch = false
        /// Whether it may be repeated. Otherwise the last one counts.
        var isList = false
    }

    /// The texts by flag, in the order of the line.
    private(set) var given: [String: [String]] = [:]
    let rest: [String]
    /// Whether it asks for help, which Go's programs know by themselves. What follows is not read then.
    private(set) var asksForHelp = false

    /// - Parameter program: the program, or its verb, as errors name it.
    init(_ arguments: some Collection<String>, of program: String, flags: [Flag]) throws(UserError) {
        var rest = Array(arguments)[...]
        while let argument = rest.first, argument.hasPrefix("-"), argument != "-" {
            rest.removeFirst()
            if argument == "--" { break }
            let parts = Self.parts(argument)
            let name = parts.first.map(String.init) ?? ""
            guard let flag = flags.first(where: { $0.name == name }) else {
                guard !["h", "help"].contains(name) else {
                    asksForHelp = true
                    break
                }
                throw UserError(
                    what: "command line", why: "\(PlainText.quoted(argument)) is not a flag of \(program)",
                    remedy: "see '\(program) --help'")
            }
            if parts.count == 2 {
                given[name, default: []].append(String(parts[1]))
            } else if flag.isSwitch {
                given[name, default: []].append("true")
            } else if let next = rest.popFirst() {
                given[name, default: []].append(next)
            } else {
                throw UserError(what: argument, why: "needs a value", remedy: "add one after the flag")
            }
        }
        self.rest = Array(rest)
    }

    /// The name of a flag without its dashes, and what stands behind `=`.
    private static func parts(_ argument: String) -> [Substring] {
        argument.drop { $0 == "-" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    }

    /// Whether a word is one of these flags.
    static func isOne(of flags: [Flag], _ word: String) -> Bool {
        guard word.hasPrefix("-"), let name = parts(word).first else { return false }
        return flags.contains { $0.name == name }
    }

    /// The text that counts; nil when the flag is not given.
    func text(_ name: String) -> String? { given[name]?.last }

    /// Whether a switch is on.
    func isOn(_ name: String) throws(UserError) -> Bool {
        guard let text = text(name) else { return false }
        guard let isOn = ValueForm<Bool>.boolean.read(text) else {
            throw UserError(
                what: "-\(name)", why: "\(PlainText.quoted(text)) is not true or false",
                remedy: "use the flag without a value to turn it on")
        }
        return isOn
    }

    /// A line of help for each flag.
    static func help(_ flags: [Flag], dashes: String = "-") -> String {
        flags.map { flag in
            let name = "  \(dashes)\(flag.name)"
            return name + String(repeating: " ", count: max(1, 26 - name.utf8.count))
                + CommandHelp.wrap(flag.meaning, indent: 26)
        }.joined(separator: "\n")
    }
}

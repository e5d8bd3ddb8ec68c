import Basics
package import Settings

/// Parses a command line like Go's `flag` package.
///
/// Flags come first and take one or two dashes, as `-name value` or `-name=value`. The first argument that is not a
/// flag starts `rest`.
package struct GoFlags {
    package struct Flag: Sendable {
        package let name: String
        /// The description shown in the program's help.
        let summary: String
        /// Whether the flag is a Boolean that needs no value.
        let isSwitch: Bool
        /// Whether repeated values accumulate. Otherwise the last value wins.
        package let isList: Bool

        package init(name: String, summary: String, isSwitch: Bool = false, isList: Bool = false) {
            (self.name, self.summary, self.isSwitch, self.isList) = (name, summary, isSwitch, isList)
        }
    }

    /// The values of each flag, in command-line order.
    package private(set) var given: [String: [String]] = [:]
    package let rest: [String]
    /// Whether `-h` or `-help` was given, which Go programs accept implicitly. Parsing stops at that flag.
    package private(set) var isHelpRequested = false
    private let program: String

    /// Parses `arguments`.
    ///
    /// - Parameter program: The name of the program or subcommand, for error messages.
    package init(_ arguments: some Collection<String>, of program: String, flags: [Flag]) throws(UserError) {
        self.program = program
        var rest = Array(arguments)[...]
        while let argument = rest.first, argument.hasPrefix("-"), argument != "-" {
            rest.removeFirst()
            if argument == "--" { break }
            let parts = Self.parts(argument)
            let name = parts.first.map(String.init) ?? ""
            guard let flag = flags.first(where: { $0.name == name }) else {
                guard !["h", "help"].contains(name) else {
                    isHelpRequested = true
                    break
                }
                throw Self.notAFlag(argument, of: program)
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

    /// Throws if an argument follows the flags.
    package func requireOnlyFlags() throws(UserError) {
        if let argument = rest.first { throw Self.notAFlag(argument, of: program) }
    }

    private static func notAFlag(_ argument: String, of program: String) -> UserError {
        UserError(
            what: "command line", why: "\(PlainText.quoted(argument)) is not a flag of \(program)",
            remedy: "see '\(program) --help'")
    }

    /// Splits a flag into its name, without dashes, and the value after `=`, if any.
    private static func parts(_ argument: String) -> [Substring] {
        argument.drop { $0 == "-" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    }

    /// Returns whether `argument` is one of `flags`.
    package static func isOne(of flags: [Flag], _ argument: String) -> Bool {
        guard argument.hasPrefix("-"), let name = parts(argument).first else { return false }
        return flags.contains { $0.name == name }
    }

    /// Returns the last value of a flag, or nil if the flag was not given.
    package func text(_ name: String) -> String? { given[name]?.last }

    /// Returns the value of a Boolean flag, which is false if the flag was not given.
    package func isOn(_ name: String) throws(UserError) -> Bool {
        guard let text = text(name) else { return false }
        guard let isOn = ValueParser<Bool>.boolean.read(text) else {
            throw UserError(
                what: "-\(name)", why: "\(PlainText.quoted(text)) is not true or false",
                remedy: "use the flag without a value to turn it on")
        }
        return isOn
    }

    /// Returns the help text with one entry per flag.
    package static func help(_ flags: [Flag], dashes: String = "-") -> String {
        flags.map { flag in
            let name = "  \(dashes)\(flag.name)"
            return name + String(repeating: " ", count: max(1, 26 - name.utf8.count))
                + CommandHelp.wrap(flag.summary, indent: 26)
        }.joined(separator: "\n")
    }
}

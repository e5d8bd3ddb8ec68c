import ArgumentParser
import Basics
import CLI
import Glibc
import LegacyCLI
import ServerRuntime
import Settings

/// The root command.
struct RegdnsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "regdns",
        abstract: "A service registry with a built-in DNS server.",
        discussion: CommandHelp.discussion(
            """
            Register services over HTTP and resolve them with any DNS client. 'regdns serve' starts a server, and \
            most other commands connect to a running one.

            regdns also accepts the command lines of the programs that it replaces: \
            \(ReplacedProgram.allCases.map(\.rawValue).joined(separator: ", ")). See 'regdns help registrator', \
            for example.
            """,
            examples: "regdns serve", "regdns add web 10.0.0.5:8080 --lease never", "regdns lookup web.skydns.local"),
        version: BuildInfo.versionText,
        groupedSubcommands: [CommandGroup(name: "Server", subcommands: [ServeCommand.self, CheckConfigCommand.self])]
            + ClientCommands.groups(ready: ReadyCommand.self, token: TokenCommand.self))
}

/// The entry point.
@main
enum Main {
    static func main() async {
        ProgramWatchdog.runIfRequested(by: CommandLine.arguments)
        do throws(UserError) {
            let arguments = try arguments(CommandLine.arguments)
            guard let (program, programArguments) = ReplacedProgram.called(by: CommandLine.arguments) else {
                exit(await run(arguments))
            }
            switch try await program.run(programArguments, table: .server) {
            case .exit(let status): exit(status.rawValue)
            case .runRegdns(let translated): exit(await run(translated))
            }
        } catch {
            StandardStreams.printError(error.description)
            exit(error.status.rawValue)
        }
    }

    /// Returns the arguments after the program name. Swift reads them from /proc, so `line` is empty if /proc is not
    /// mounted.
    static func arguments(_ line: [String]) throws(UserError) -> [String] {
        guard !line.isEmpty else {
            throw UserError(
                what: "/proc", why: "is not mounted, and regdns reads its command line from there",
                remedy: "mount it with 'mount -t proc proc /proc'")
        }
        return Array(line.dropFirst())
    }

    /// Runs a command line and returns its exit status. Errors are reported as one line on standard error.
    @MainActor
    static func run(_ arguments: [String]) async -> Int32 {
        do {
            var command = try RegdnsCommand.parseAsRoot(arguments)
            if let serve = command as? ServeCommand {
                // A call through the protocol could leave the main thread.
                try await serve.run()
            } else if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
            return ExitStatus.done.rawValue
        } catch let error as UserError {
            StandardStreams.printError(error.description)
            return error.status.rawValue
        } catch let status as ExitStatus {
            return status.rawValue
        } catch {
            return finish(error, arguments)
        }
    }

    /// Handles an error thrown by ArgumentParser: a help or version request, or a parse failure.
    private static func finish(_ error: any Error, _ arguments: [String]) -> Int32 {
        let text = RegdnsCommand.fullMessage(for: error)
        if RegdnsCommand.exitCode(for: error).isSuccess {
            StandardStreams.print(SettingsHelp.summary(for: arguments) ?? text)
            return ExitStatus.done.rawValue
        }
        let subcommand = arguments.first { !$0.hasPrefix("-") } ?? ""
        let names = RegdnsCommand.configuration.allSubcommandNames
        if !subcommand.isEmpty, !names.contains(subcommand), subcommand == arguments.first {
            let nearest = EditDistance.suggestionText(subcommand, among: names)
            let failure = UserError(
                what: "command line", why: "\(PlainText.quoted(subcommand)) is not a regdns command",
                remedy: nearest + "see 'regdns --help'")
            StandardStreams.printError(failure.description)
            return ExitStatus.usage.rawValue
        }
        let (path, children) = RegdnsCommand.path(arguments)
        let help = "'\((["regdns"] + path + ["--help"]).joined(separator: " "))'"
        var why = RegdnsCommand.message(for: error).split(separator: "\n").first.map(String.init) ?? "cannot be parsed"
        var remedy = "see \(help)"
        if let mark = why.firstRange(of: ". Did you mean ") {
            remedy = "did you mean \(why[mark.upperBound...]) see \(help)"
            why = String(why[..<mark.lowerBound])
        } else if let next = arguments.dropFirst(path.count).first, arguments.starts(with: path), !children.isEmpty {
            remedy = EditDistance.suggestionText(next, among: children) + remedy
        }
        if why.hasSuffix(".") { why.removeLast() }
        let failure = UserError(what: "command line", why: why, remedy: remedy)
        StandardStreams.printError(failure.description)
        return ExitStatus.usage.rawValue
    }
}

extension ParsableCommand {
    /// Returns the subcommand names that `arguments` starts with, and the subcommands that could follow.
    fileprivate static func path(_ arguments: [String]) -> (names: [String], children: [String]) {
        var (names, next): ([String], [any ParsableCommand.Type]) = ([], configuration.allSubcommands)
        for argument in arguments {
            guard let command = next.first(where: { $0._commandName == argument }) else { break }
            names.append(argument)
            next = command.configuration.allSubcommands
        }
        return (names, next.map { $0._commandName })
    }
}

extension CommandConfiguration {
    fileprivate var allSubcommands: [any ParsableCommand.Type] {
        subcommands + groupedSubcommands.flatMap(\.subcommands)
    }

    /// The names of the subcommands in all groups.
    fileprivate var allSubcommandNames: [String] {
        allSubcommands.map { $0._commandName } + ["help"]
    }
}

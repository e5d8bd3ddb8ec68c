import ArgumentParser
import Basics
import ClientCommands
import CommandSupport
import FeatureAPI
import Glibc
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
            most other commands connect to a running one. 'regdns serve -h' lists the topics of the server's settings.

            regdns also accepts the command lines of the programs that it replaces: \
            \(ReplacedProgram.available.map(\.rawValue).joined(separator: ", ")). See \
            'regdns help \(ReplacedProgram.available.contains(.registrator) ? "registrator" : "a8registry")', \
            for example.
            """,
            examples: "regdns serve", "regdns add web 10.0.0.5:8080 --lease never", "regdns lookup web"),
        version: BuildInfo.versionText,
        groupedSubcommands: groups)

    /// The order within a heading where it is not that of the list of features. Other subcommands follow these.
    private static let order: [String] = [
        "serve", "check-config", "init", "invite", "join", "status", "ready", "kv", "namespaces", "backup", "restore",
        "export", "import",
    ]

    /// The subcommands of optional features, which a build without the feature rejects by name instead of as unknown.
    private static let traitOfSubcommand: [String: String] = [
        "kv": "Consul", "clients": "Traffic", "webhook": "Webhooks",
    ]

    /// The subcommands of the executable, followed by those of the features.
    private static var groups: [CommandGroup] {
        var all: Subcommands = [
            .server: [ServeCommand.self, CheckConfigCommand.self, InitCommand.self, JoinCommand.self],
            .monitoring: [ReadyCommand.self],
            .security: [KeygenCommand.self],
        ]
        for feature in Features.all { all.merge(feature.subcommands, uniquingKeysWith: +) }
        func rank(_ command: any ParsableCommand.Type) -> Int { order.firstIndex(of: command._commandName) ?? .max }
        return CommandHeading.allCases.map { heading in
            CommandGroup(name: heading.rawValue, subcommands: all[heading, default: []].sorted { rank($0) < rank($1) })
        }
    }

    /// Throws if `arguments` name a subcommand of a feature that this build lacks.
    static func rejectAbsentSubcommand(in arguments: [String]) throws(UserError) {
        guard let name = arguments.first(where: { $0 != "help" }), let trait = traitOfSubcommand[name],
            !path([]).children.contains(name)
        else { return }
        throw UserError.notInThisBuild(name, trait: trait)
    }
}

/// The entry point.
@main
enum Main {
    static func main() async {
        ProgramStarter.runIfRequested(by: CommandLine.arguments)
        ProgramWatchdog.runIfRequested(by: CommandLine.arguments)
        do throws(UserError) {
            let arguments = try arguments(CommandLine.arguments)
            guard let (program, programArguments) = ReplacedProgram.called(by: CommandLine.arguments) else {
                exit(await run(arguments))
            }
            let translated: [String] = try await program.run(programArguments)
            exit(translated.isEmpty ? ExitStatus.done.rawValue : await run(translated))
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
            try RegdnsCommand.rejectAbsentSubcommand(in: arguments)
            if let page = SettingsHelp.page(for: arguments) {
                StandardStreams.print(page)
                return ExitStatus.done.rawValue
            }
            var command = try RegdnsCommand.parseAsRoot(arguments)
            if command is ServeCommand || command is CheckConfigCommand || command is InitCommand
                || command is JoinCommand
            {
                try SettingOptions.rejectEmptyBoolean(in: arguments)
            }
            if let serve = command as? ServeCommand {
                // A call through the protocol could leave the main thread.
                try await serve.run()
            } else if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else if let configured = command as? any ServerSettingsCommand {
                try await configured.run(table: .server)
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
        guard RegdnsCommand.exitCode(for: error).isSuccess else {
            StandardStreams.printError(UsageError.describe(error, in: arguments).description)
            return ExitStatus.usage.rawValue
        }
        StandardStreams.print(SettingsHelp.summary(for: arguments) ?? RegdnsCommand.fullMessage(for: error))
        return ExitStatus.done.rawValue
    }
}

extension ParsableCommand {
    /// Returns the subcommand names that `arguments` starts with, the last of those commands, and the subcommands that
    /// could follow.
    static func path(_ arguments: [String]) -> (names: [String], command: any ParsableCommand.Type, children: [String])
    {
        var names: [String] = []
        var command: any ParsableCommand.Type = Self.self
        for argument in arguments {
            guard let next = command.configuration.subcommands.first(where: { $0._commandName == argument }) else {
                break
            }
            names.append(argument)
            command = next
        }
        return (names, command, command.configuration.subcommands.map { $0._commandName })
    }
}

import ArgumentParser
import Basics
import CommandSupport
import Glibc
import RegistryClient
import ServerRuntime
import Settings
import UnixSignals

/// `regdns run`: starts a program and registers it while it runs.
struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Start a program and register it while it runs.",
        usage: "regdns run [<options>] <SERVICE> <ENDPOINT> -- <COMMAND> ...",
        discussion: CommandHelp.discussion(
            """
            On SIGTERM, SIGINT or --stop-signal, the command deregisters the instance, waits until cached DNS \
            responses have expired (--ttl and two seconds), and then stops the program. A second signal skips the \
            wait, and a third kills the program. SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH are passed on. \
            Signals that were ignored, as under nohup, stay ignored in the program, except for --stop-signal and \
            SIGCHLD.

            The program keeps running while the registry is unreachable. Add a check, so that the instance resolves \
            only once the program is ready. If the server rejects the first registration, the command stops the \
            program and exits with status 1.

            Copies of this command with the same service, endpoint and ID share the instance until the last one exits. \
            If another service or endpoint takes the ID, the command reports that, and registers again once the ID is \
            free.

            The program runs in its own process group. If standard input is a terminal, it shares this command's \
            group instead, and Ctrl-C reaches it directly, without the wait. When this command stops the program, it \
            stops its children too, unless they have left the group. If this command is killed, they all get \
            --stop-signal, and SIGKILL after --stop-timeout. The same happens if a signal kills a program that has \
            its own group.

            The exit status is the program's, or 128 plus the signal that killed it. It is 127 if the program is not \
            found, and 126 if it cannot be started.
            """,
            examples: "regdns run web 10.0.0.8:8000 --check tcp -- python3 -m http.server",
            "regdns run api 10.0.0.8:9000 --check http:/healthz --ttl 10 -- ./api"))

    @OptionGroup var options: InstanceOptions

    @Argument(parsing: .postTerminator, help: ArgumentHelp("The program and its arguments.", valueName: "COMMAND"))
    var command: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long the instance outlives this command if it is killed (default: the server's --lease-default, or "
                + "30s with a check).", valueName: "DURATION"))
    var lease: String?

    @Option(help: ArgumentHelp("How long DNS responses may be cached; at least 1.", valueName: "SECONDS"))
    var ttl = "5"

    @Option(help: ArgumentHelp("The signal that stops the program, such as QUIT for nginx.", valueName: "SIGNAL"))
    var stopSignal: String = "TERM"

    @Option(
        help: ArgumentHelp(
            "How long the program may take to exit after that signal before it is killed.", valueName: "DURATION"))
    var stopTimeout = "10s"

    @OptionGroup(title: "Health checks") var checks: CheckOptions

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let instance = try instance()
        guard let stopTimeout = ValueParser.duration.read(stopTimeout) else {
            throw UserError(
                what: "--stop-timeout", why: "\(PlainText.quoted(stopTimeout)) is not a duration",
                remedy: "use a value such as 10s or 1m")
        }
        let stopSignal = try UnixSignal(stopSignal: stopSignal)
        guard !command.isEmpty else {
            throw UserError(
                what: "command line", why: "names no program to run",
                remedy: "end it with -- and the command, as in 'regdns run web 10.0.0.8:8000 -- ./server'")
        }
        guard client.output == nil else {
            throw UserError(
                what: "--output", why: "has no effect, because standard output belongs to the program",
                remedy: "remove the option")
        }
        // Created before the client, whose connections the program must not inherit.
        let launcher = ProgramLauncher(argumentCount: command.count)
        let api: APIClient = try client.api()
        // A closed standard error must not end this process, and the watcher may be the first to write to it.
        ProcessLimits.ignoreBrokenPipes()
        _ = TokenWatcher.start(api)
        var supervisor = ProgramSupervisor(
            launcher: launcher, instance: instance, client: api.http.client, namespace: client.namespace,
            stopSignal: stopSignal, stopTimeout: stopTimeout)
        Glibc.exit(await supervisor.run())
    }

    private func instance() throws(UserError) -> NewInstance {
        var instance = try options.instance(lease: lease, ttl: ttl)
        guard instance.lease != .never else {
            throw UserError(
                what: "--lease", why: "cannot be 'never', because the instance must expire if this command is killed",
                remedy: "use a duration such as 30s")
        }
        // The server would use its default, and this command would not know how long to wait.
        guard instance.answerTTL != .zero else {
            throw UserError(what: "--ttl", why: "cannot be 0", remedy: "use at least 1 second")
        }
        instance.checks = try checks.checks()
        return instance
    }
}

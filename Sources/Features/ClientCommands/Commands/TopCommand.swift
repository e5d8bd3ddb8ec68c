import ArgumentParser
import CommandSupport
import JSON
import ServerRuntime

/// `regdns top`: shows a live view of a node.
struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Show a live view of a node and its services.",
        usage: "regdns top [<options>]",
        discussion: CommandHelp.discussion(
            """
            Shows health, query rate, latency, members, sources, services and recent changes, and refreshes once a \
            second. Press q to quit, up or down to scroll through the services, and left or right to sort them by \
            instances or by changes. If standard output is not a terminal, prints the page once.
            """,
            examples: "regdns top", "regdns top --once --token-file operator.token --namespace team"))

    @Flag(help: "Print the page once and exit.") var once = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let watcher = TopWatcher(try client.api())
        try await watcher.selectServer()
        try await watcher.refresh()
        try await watcher.list()
        let screen = Screen.standardOutput
        if client.output != .json, screen.isTerminal, !once {
            try await TopScreen(watcher: watcher, screen: screen).run()
            return
        }
        // The server sends its recent changes immediately, so wait briefly for them.
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await watcher.follow() }
            group.addTask { await watcher.waitForBacklog() }
            await group.next()
            group.cancelAll()
        }
        if client.output == .json {
            StandardStreams.print(watcher.model.json.line)
        } else {
            StandardStreams.print(TopPage(screen: screen, rows: nil).lines(watcher.model).joined(separator: "\n"))
        }
    }
}

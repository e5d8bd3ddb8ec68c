import ArgumentParser
import JSON

/// `regdns top`: how a server is, as it changes.
struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Watch a server: its health, questions, members, services and changes.",
        discussion: """
            The screen changes once a second. The keys are q to end, up and down to move through the services, left \
            and right to order them by instances or by changes. Where there is no terminal the page is printed once.
            """)

    @Flag(help: "Print the page once.") var once = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let watcher = TopWatcher(try client.api())
        try await watcher.selectServer()
        try await watcher.ask()
        try await watcher.list()
        let screen = Screen.standardOutput
        if client.output != .json, screen.isTerminal, !once {
            try await TopScreen(watcher: watcher, screen: screen).run()
            return
        }
        // The last changes come at once, if there are any.
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await watcher.follow() }
            group.addTask { await watcher.hearBacklog() }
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

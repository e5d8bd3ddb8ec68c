import ArgumentParser
import Basics
import CommandSupport
import FoundationEssentials
import HTTPClient
import RegistryClient
import ServerRuntime

/// `regdns watch`: prints changes as they happen.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Print registry changes until interrupted.",
        usage: "regdns watch [<options>] [<SERVICE[/ID]>]",
        discussion: CommandHelp.discussion(
            """
            If the connection is lost, the command reconnects and resumes where it stopped. After a failover to \
            another server it cannot resume, and reports that it has missed changes.

            If a program crashes under 'regdns run', the event shows its exit status. In a cluster, only the server \
            that 'regdns run' was connected to knows that status; 'regdns history' shows it on every server.
            """,
            examples: "regdns watch", "regdns watch web --output json"))

    @Argument(help: ArgumentHelp("Show only changes to this service or instance.", valueName: "SERVICE[/ID]"))
    var target: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let format = client.format
        let api = try client.api().countingAsClient
        // Only the events can show whether a slash is part of a service name, so they are filtered here.
        let (service, filter): (String?, String?) = target?.contains("/") == true ? (nil, target) : (target, nil)
        try await Interruption.run {
            let events = EventReader(api.http.client, service: service)
            while let event = try await api.call({ _ throws(RegdnsError) in try await events.next() }) {
                if let line = WatchReport.line(event, format, only: filter) { StandardStreams.print(line) }
            }
        }
    }
}

/// Formats the events of `regdns watch`.
enum WatchReport {
    /// Returns the line to print for an event, or nil if the event is not shown.
    ///
    /// - Parameter target: A `SERVICE[/ID]` argument that an event's instance must match.
    static func line(_ event: ServerSentEvent, _ format: OutputFormat, only target: String? = nil, now: Date = .now)
        -> String?
    {
        if event.name == "compacted" {
            StandardStreams.printError(
                "regdns: watch: some changes were missed; run 'regdns list' to see the current state")
        }
        guard let json = try? JSONValue.parse(Array(event.data.utf8)) else { return nil }
        let instance = json.member("instance").flatMap(ServiceInstance.init)
        if let target, instance?.isSelected(by: target) == false { return nil }
        switch format {
        case .json:
            guard case .object(let fields) = json else { return nil }
            return JSONValue.object([("event", .string(event.name))] + fields).line
        case .table:
            guard let instance else { return nil }
            let time = now.formatted(Date.ISO8601FormatStyle())
            let fields = [
                time, event.name, "\(instance.service)/\(instance.id)", instance.endpoint, instance.status.rawValue,
                instance.tags.joined(separator: ","), instance.health.map(Self.text) ?? "",
                json.member("exit_status")?.int64Value.map { "crashed: exit status \($0)" } ?? "",
            ]
            return PlainText.oneLine(fields.filter { !$0.isEmpty }.joined(separator: "  "))
        }
    }

    private static func text(_ health: ServiceHealth) -> String {
        health.reason.isEmpty ? health.state.rawValue : "\(health.state.rawValue): \(health.reason)"
    }
}

import ArgumentParser
import Basics
import JSON
import RegistryClient
import ServerRuntime
import Settings

/// `regdns drain`: takes instances or a host out of service, or lists the drains.
struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Take instances or a host out of service, or list drains.",
        usage: """
            regdns drain [<options>] [<SERVICE[/ID]>]
            regdns drain [<options>] --host <ADDRESS>
            """,
        discussion: CommandHelp.discussion(
            """
            A drained instance stays registered but does not resolve. SERVICE without an ID drains all its current \
            instances. A drain survives re-registration and restarts. It lasts until 'regdns undrain', or until its \
            instance has been gone for 24 hours.

            Without a target, the command lists the drains.
            """,
            examples: "regdns drain web/web-1 --reason 'kernel upgrade'", "regdns drain --host 10.0.0.8", "regdns drain"
        ))

    @OptionGroup var target: DrainTarget

    @Option(help: ArgumentHelp("Why the instances are drained.", valueName: "TEXT"))
    var reason: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        switch try target.selection() {
        case .instances(let target): try await drain(target, client.api())
        case .host(let host): try await drain(host: host, client.api())
        case nil:
            guard reason == nil else {
                throw UserError(
                    what: "--reason", why: "has no effect without a target", remedy: "add SERVICE/ID or --host ADDRESS")
            }
            try await list(client.api())
        }
    }

    private func drain(_ target: InstanceTarget, _ api: APIClient) async throws(UserError) {
        let instances = try await api.instances(service: target.service)
        var drained: [String] = []
        for instance in target.matches(among: instances) where try await api.drain(instance.id, reason: reason ?? "") {
            drained.append(instance.id)
        }
        DrainReport.print("drained", ids: drained, of: target.service, client.format)
        if drained.isEmpty { throw target.notRegistered(among: instances) }
    }

    private func drain(host: String, _ api: APIClient) async throws(UserError) {
        let reason = reason ?? ""
        try await api.call { client throws(RegdnsError) in try await client.drain(.host(host), reason: reason) }
        let affected = try await api.instances().filter { $0.isOn(host: host) }
        DrainReport.print("drained", host: host, instances: affected, client.format)
        guard affected.isEmpty else { return }
        let notice = UserError(
            what: "host \(host)", why: "has no instances in this namespace",
            remedy: "the drain applies to those that are registered later")
        StandardStreams.printError(notice.description)
    }

    private func list(_ api: APIClient) async throws(UserError) {
        let drains = try await api.drains()
        DrainReport.print(drains, instances: drains.isEmpty ? [] : try await api.instances(), client.format)
        if drains.isEmpty, client.format == .table { StandardStreams.printError("regdns: nothing is drained") }
    }
}

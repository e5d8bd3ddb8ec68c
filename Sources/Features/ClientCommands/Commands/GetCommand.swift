import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// `regdns get`: shows the instances of a service, or one of them.
struct GetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Show the instances of a service, or one instance.",
        usage: "regdns get [<options>] <SERVICE[/ID]>",
        discussion: CommandHelp.discussion(
            """
            If instances have health checks or are drained, a second table shows each check with its output, and each \
            drain with its reason. Checks that have moved to another node are listed below it. IN DNS is 'standby' for \
            an instance that failover does not use at the moment. Under a routing policy, SHARE is how often an \
            instance comes first in the address responses for its service.

            A failover to another site, and a policy that cannot work, are reported on standard error.

            Exits with status 1 if no instance matches.
            """,
            examples: "regdns get web", "regdns get web/web-1", "regdns get web --tag v2 --status UP"))

    @Argument(help: ArgumentHelp("A service name, optionally followed by an instance ID.", valueName: "SERVICE[/ID]"))
    var name: String

    @Option(
        name: .customLong("tag"),
        help: ArgumentHelp("Show only instances with this tag. Can be repeated.", valueName: "TAG"))
    var tags: [String] = []

    @Option(
        help: ArgumentHelp("Show only instances with this status (default: ALL).", valueName: "STATUS"),
        completion: .list(["ALL", "UP", "DOWN", "STARTING", "OUT_OF_SERVICE"]))
    var status: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api().countingAsClient
        // The name of a service may contain a slash.
        var instances = try await api.instances(service: name, tags: tags, status: status)
        var target: InstanceTarget?
        if instances.isEmpty, name.contains("/") {
            let instance = try await InstanceTarget(name).resolved(with: api)
            if tags.isEmpty, status == nil, let found = await instance.instance(from: api, withDNS: true) {
                instances = [found]
            } else {
                instances = instance.matches(
                    among: try await api.instances(service: instance.service, tags: tags, status: status))
            }
            target = instance
        }
        if !instances.isEmpty || client.format == .json {
            InstanceReport.print(instances, client.format, of: target?.service ?? name)
        }
        let policy: PolicyStates = await PolicyStates(of: target?.service ?? name, api)
        for site in policy.failoverSites.values {
            StandardStreams.printError(
                PlainText.oneLine("regdns: \(target?.service ?? name): has failed over to the site \(site)"))
        }
        policy.printWarnings()
        guard instances.isEmpty else { return }
        let down = try? await api.call { client throws(RegdnsError) in try await client.downServices() }
        if let service = down?.first(where: { $0.text("service_name") == name && $0.text("cause") != "unhealthy" }) {
            throw UserError(
                .refused, what: name, why: "has no instances, because \(PlainText.oneLine(service.text("reason")))",
                remedy: "run 'regdns list --down' to see when")
        }
        throw notFoundError(target, among: try await api.instances())
    }

    /// Returns the error for an empty result, with a suggestion such as a similar service name.
    private func notFoundError(_ target: InstanceTarget?, among all: [ServiceInstance]) -> UserError {
        let unfiltered = all.count { $0.isSelected(by: name) }
        if unfiltered > 0 {
            return UserError(
                .refused, what: name, why: "has no matching instances",
                remedy: "run 'regdns get \(name)' to see "
                    + (unfiltered == 1 ? "its only instance" : "all \(unfiltered)"))
        }
        if let target { return target.notRegistered(among: all.filter { $0.service == target.service }) }
        let suggestion =
            all.first { $0.id == name }.map { "did you mean \(PlainText.quoted("\($0.service)/\(name)"))? " }
            ?? EditDistance.suggestionText(name, among: Set(all.map(\.service)))
        return UserError(
            .refused, what: name, why: "has no instances",
            remedy: suggestion + "run 'regdns list' to see what is registered")
    }
}

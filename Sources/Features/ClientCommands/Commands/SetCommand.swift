import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import Settings

/// `regdns set`: changes some fields of an instance.
struct SetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change an instance's weight, priority, tags, locality or TTL.",
        usage: "regdns set [<options>] <SERVICE/ID>",
        discussion: CommandHelp.discussion(
            """
            Everything else stays as it is, including the lease, the checks and their results. The change outlasts \
            heartbeats, but not a new registration of the instance. Instances from a source or an etcd client can be \
            changed only there.
            """,
            examples: "regdns set shop/canary --weight 0", "regdns set db/db-2 --priority 0 --tag primary"))

    @Argument(help: ArgumentHelp("A service name and an instance ID.", valueName: "SERVICE/ID"))
    var target: String

    @Option(help: InstanceOptions.weightHelp) var weight: Int?
    @Option(help: InstanceOptions.priorityHelp) var priority: Int?

    @Option(name: .customLong("tag"), help: ArgumentHelp("Replace all tags. Can be repeated.", valueName: "TAG"))
    var tags: [String] = []

    @Flag(help: "Remove all tags.") var noTags: Bool = false

    @Option(help: ArgumentHelp("Where the instance runs, or '' to remove that.", valueName: "REGION/ZONE"))
    var locality: String?

    @Option(help: ArgumentHelp("How long DNS responses may be cached, or 0 for the default.", valueName: "SECONDS"))
    var ttl: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let update: InstanceUpdate = try update()
        let api = try client.api()
        let target = try await InstanceTarget(target).resolved(with: api)
        guard let id = target.id else {
            throw UserError(
                what: PlainText.quoted(target.text), why: "is not an instance",
                remedy: "use SERVICE/ID; 'regdns get \(target.service)' lists the IDs")
        }
        let instances: [ServiceInstance] = try await target.candidates(with: api)
        guard !target.matches(among: instances).isEmpty else { throw target.notRegistered(among: instances) }
        let changed = try await api.call { client throws(RegdnsError) in try await client.update(id, with: update) }
        client.format.print(["changed \(target.text)"], json: changed.json)
    }

    private func update() throws(UserError) -> InstanceUpdate {
        guard tags.isEmpty || !noTags else {
            throw UserError(what: "--no-tags", why: "conflicts with --tag", remedy: "use only one of them")
        }
        var update = InstanceUpdate(weight: weight, priority: priority, tags: noTags || !tags.isEmpty ? tags : nil)
        update.locality = locality
        if let ttl { update.answerTTL = try InstanceOptions.answerTTL(ttl) }
        guard update != InstanceUpdate() else {
            throw UserError(
                what: PlainText.quoted(target), why: "no change was given",
                remedy: "add --weight, --priority, --tag, --no-tags, --locality or --ttl")
        }
        return update
    }
}

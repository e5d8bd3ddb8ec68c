import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// `regdns set`: changes some fields of an instance.
struct SetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change an instance's weight, priority, tags, locality or TTL.",
        usage: """
            regdns set [<options>] <SERVICE/ID>
            regdns set [<options>] <SERVICE> --with-tag <TAG>
            """,
        discussion: CommandHelp.discussion(
            """
            Everything else stays as it is, including the lease, the checks and their results. The change outlasts \
            heartbeats, but not a new registration of the instance. Instances from a source or an etcd client can be \
            changed only there.

            With --with-tag, the command changes each instance that has the tag now. If the server rejects some of \
            them, it still changes the others, and exits with status 1.
            """,
            examples: "regdns set shop --with-tag canary --weight 0", "regdns set db/db-2 --priority 0 --tag primary"))

    @Argument(
        help: ArgumentHelp("A service name, and an instance ID unless --with-tag is given.", valueName: "SERVICE/ID"))
    var target: String

    @Option(name: .customLong("with-tag"), help: InstanceTarget.tagHelp) var selectedTags: [String] = []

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
        let (target, instances) = try await InstanceTarget(target, tags: selectedTags).withCandidates(from: api)
        guard target.id != nil || !selectedTags.isEmpty else {
            throw UserError(
                what: PlainText.quoted(target.text), why: "is not an instance",
                remedy: "use SERVICE/ID or add --with-tag; 'regdns get \(target.service)' lists the IDs and tags")
        }
        let selected: [ServiceInstance] = target.matches(among: instances)
        guard !selected.isEmpty else { throw target.notRegistered(among: instances) }
        guard let id = target.id else {
            let bytes: Int = selected.reduce(0) { $0 + 2 * $1.json.serialized().count }
            return try await target.change("set", .init(changes: selected.count, bytes: bytes), api, client) {
                try await change(selected, with: update, $0)
            }
        }
        let changed = try await api.call { client throws(RegdnsError) in try await client.update(id, with: update) }
        client.format.print(["changed \(target.text)"], json: changed.json)
    }

    /// Prints the instances that were changed, also if it throws.
    private func change(_ instances: [ServiceInstance], with update: InstanceUpdate, _ api: APIClient) async throws {
        var changed: [ServiceInstance] = []
        defer {
            client.format.print(changed.map { "changed \($0.service)/\($0.id)" }, json: .array(changed.map(\.json)))
        }
        for instance in instances {
            do throws(UserError) {
                changed.append(
                    try await api.call { client throws(RegdnsError) in
                        try await client.update(instance.id, with: update)
                    })
            } catch {
                guard error.status == .refused else { throw error }
                let name: String = "\(instance.service)/\(instance.id)"
                StandardStreams.printError(UserError(what: name, why: error.why, remedy: error.remedy).description)
            }
        }
        if changed.count < instances.count { throw ExitStatus.refused }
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

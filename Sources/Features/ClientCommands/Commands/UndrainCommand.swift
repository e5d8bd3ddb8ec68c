import ArgumentParser
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// `regdns undrain`: removes the drain of instances or of a host.
struct UndrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undrain", abstract: "Put drained instances or a host back in service.",
        usage: """
            regdns undrain [<options>] <SERVICE[/ID]>
            regdns undrain [<options>] --host <ADDRESS>
            """,
        discussion: CommandHelp.discussion(
            """
            SERVICE/ID also works if the instance is no longer registered. An instance and its host are drained \
            separately, and the instance resolves only when neither is.

            Exits with status 1 if there is no such drain.
            """,
            examples: "regdns undrain web/web-1", "regdns undrain web --with-tag canary",
            "regdns undrain --host 10.0.0.8"))

    @OptionGroup var target: DrainTarget

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        switch try target.selection() {
        case .instances(let target): try await undrain(target, client.api())
        case .host(let host): try await undrain(host: host, client.api())
        case nil:
            throw UserError(
                what: "command line", why: "names nothing to undrain",
                remedy: "add SERVICE/ID or --host ADDRESS; 'regdns drain' lists the drains")
        }
    }

    private func undrain(_ target: InstanceTarget, _ api: APIClient) async throws {
        let drains = try await api.drains()
        let drained = Set(drains.map(\.target))
        // The drain of an instance that is gone takes precedence over a service with the name `SERVICE/ID`.
        let namesDrain: Bool = target.id.map { drained.contains(.instance($0)) } ?? false
        let (target, instances) =
            namesDrain ? (target, try await target.candidates(with: api)) : try await target.withCandidates(from: api)
        let matches = target.matches(among: instances)
        var ids = matches.map(\.id)
        // A drain outlives its instance. An ID that belongs to another service is a mistake, however.
        if let id = target.id, matches.isEmpty, target.tags.isEmpty {
            let other = try await api.call { client throws(RegdnsError) in try await client.instance(id) }
            if other == nil { ids = [id] }
        }
        var undrained: [String] = []
        // An explicit ID is always sent, because its drain may not have reached this node yet.
        let due: [String] = ids.filter { $0 == target.id || drained.contains(.instance($0)) }
        let reasons = Dictionary(drains.map { ($0.target, $0.reason) }) { first, _ in first }
        var size = UndoableChange.Size()
        for id in due { size.add(drainOf: id, in: target.service, reason: reasons[.instance(id)] ?? "") }
        try await target.change("undrain", size, api, client) { api in
            for id in due where try await api.undrain(.instance(id)) { undrained.append(id) }
            DrainReport.print("undrained", ids: undrained, of: target.service, client.format)
        }
        let notices = hostDrainNotices(matches, drains)
        guard undrained.isEmpty else {
            for notice in notices { StandardStreams.printError(notice.description) }
            return
        }
        throw notices.first ?? (ids.isEmpty ? target.notRegistered(among: instances) : Self.notDrained(target.text))
    }

    private func undrain(host: String, _ api: APIClient) async throws(UserError) {
        let drains = try await api.drains()
        guard try await api.undrain(.host(host)) else { throw Self.notDrained("host \(host)") }
        let affected: [ServiceInstance] = ((try? await api.instances()) ?? []).filter { $0.isOn(host: host) }
        DrainReport.print("undrained", host: host, instances: affected, client.format)
        let drained = Set(drains.map(\.target))
        for instance in affected where drained.contains(.instance(instance.id)) {
            let name = "\(instance.service)/\(instance.id)"
            let notice = UserError(
                what: name, why: "is still out of service, because it has its own drain",
                remedy: "run 'regdns undrain \(name)\(scope)'")
            StandardStreams.printError(notice.description)
        }
    }

    /// Returns a notice for each instance that a drain of its host keeps out of service.
    private func hostDrainNotices(_ instances: [ServiceInstance], _ drains: [ServiceDrain]) -> [UserError] {
        let hosts = drains.compactMap(\.host)
        return instances.compactMap { instance in
            hosts.first { instance.isOn(host: $0) }.map { host in
                UserError(
                    .refused, what: "\(instance.service)/\(instance.id)",
                    why: "is still out of service, because host \(host) is drained",
                    remedy: "run 'regdns undrain --host \(host)\(scope)'")
            }
        }
    }

    /// Suggested commands repeat `--namespace`, or they would act on the default namespace.
    private var scope: String { client.namespace.map { " --namespace \($0)" } ?? "" }

    private static func notDrained(_ what: String) -> UserError {
        UserError(.refused, what: what, why: "is not drained", remedy: "run 'regdns drain' to list the drains")
    }
}

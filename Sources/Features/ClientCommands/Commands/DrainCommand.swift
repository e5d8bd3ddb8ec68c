import ArgumentParser
import CommandSupport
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
            instances, or those that --with-tag selects. A drain survives re-registration and restarts. It lasts \
            until 'regdns undrain', or until its instance has been gone for 24 hours.

            DNS caches may hold a drained address until its TTL has passed. The command prints how long that is, and \
            --wait waits two seconds longer, because some proxies round a TTL up.

            Without a target, the command lists the drains.
            """,
            examples: "regdns drain web/web-1 --reason 'kernel upgrade'", "regdns drain --host 10.0.0.8 --wait",
            "regdns drain web --with-tag canary", "regdns drain"
        ))

    @OptionGroup var target: DrainTarget

    @Option(help: ArgumentHelp("Why the instances are drained.", valueName: "TEXT"))
    var reason: String?

    @Flag(help: "Wait until cached DNS responses have expired.") var wait: Bool = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        switch try target.selection() {
        case .instances(let target): try await drain(target, client.api())
        case .host(let host): try await drain(host: host, client.api())
        case nil:
            guard reason == nil, !wait else {
                throw UserError(
                    what: wait ? "--wait" : "--reason", why: "has no effect without a target",
                    remedy: "add SERVICE/ID or --host ADDRESS")
            }
            try await list(client.api())
        }
    }

    private func drain(_ target: InstanceTarget, _ api: APIClient) async throws {
        let (target, instances) = try await target.withCandidates(from: api)
        var drained: [String] = []
        var caches = CacheNotice()
        let (matches, reason): ([ServiceInstance], String) = (target.matches(among: instances), reason ?? "")
        var size = UndoableChange.Size()
        for instance in matches {
            size.add(drainOf: instance.id, in: target.service, reason: reason)
            if let old = instance.health?.drain {
                size.add(drainOf: instance.id, in: target.service, reason: old.reason)
            }
        }
        try await target.change("drain", size, api, client) { api in
            for instance in matches where try await api.drain(instance, reason: reason, caches: &caches) {
                drained.append(instance.id)
            }
            DrainReport.print("drained", ids: drained, of: target.service, client.format)
        }
        if drained.isEmpty { throw target.notRegistered(among: instances) }
        if target.id == nil, drained.count == instances.count {
            await RecentClients.mention(of: target.service, with: api, client)
        }
        let several: String = target.tags.isEmpty ? target.service : "each drained instance of \(target.service)"
        await caches.report(drained.count == 1 ? "\(target.service)/\(drained[0])" : several, waits: wait)
    }

    private func drain(host: String, _ api: APIClient) async throws(UserError) {
        let reason = reason ?? ""
        let time: Duration? = try await api.call { client throws(RegdnsError) in
            try await client.drainReturningCacheTime(.host(host), reason: reason)
        }
        // A Eureka instance has a host name in its endpoint, but is on the host of its IP address.
        // The drain is in effect even if the node cannot list its instances.
        let all: [ServiceInstance]? = try? await api.instances()
        let affected: [ServiceInstance] = (all ?? []).filter { $0.isOn(host: host) && $0.health?.drain != nil }
        var caches = CacheNotice()
        caches.add(time, of: affected)
        DrainReport.print("drained", host: host, instances: affected, client.format)
        guard all != nil, affected.isEmpty, caches.seconds == 0 else {
            return await caches.report("host \(host)", waits: wait)
        }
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

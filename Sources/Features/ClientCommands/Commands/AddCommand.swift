import ArgumentParser
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings
import UnixSignals

/// `regdns add`: registers an instance and, with `--keep`, sends heartbeats until it is interrupted.
struct AddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Register an instance and print its ID.",
        usage: "regdns add [<options>] <SERVICE> <ENDPOINT>",
        discussion: CommandHelp.discussion(
            """
            The instance expires when its lease runs out without a heartbeat. Use --lease never for a permanent \
            instance, or --keep to stay in the foreground and send heartbeats. With --keep, the command registers \
            again if the registration is lost, and deregisters on SIGINT or SIGTERM.

            IDs are unique across services: the command replaces an instance that has the same ID, and reports it if \
            that was another service's. With --keep, it renews and removes only its own registration, as 'regdns run' \
            does.

            With --check, the instance resolves only while its checks pass. If the server probes it, it needs no \
            heartbeats, and has no lease unless you pass --lease or --keep. With only TTL checks it has a lease, \
            which each report renews. By default it is at least twice the longest check TTL. With --keep and any \
            check, the default lease is 30s.

            The ID goes to standard output and notices go to standard error.
            """,
            examples: "regdns add db 10.0.0.9:5432 --lease never",
            "regdns add web 10.0.0.8:8000 --tag v2 --lease 30s --keep",
            "regdns add web 10.0.0.8:8000 --check http:/healthz --check-interval 2s"))

    @OptionGroup var options: InstanceOptions

    @Option(
        help: ArgumentHelp(
            "How long the instance lives without a heartbeat, or 'never' (default: the server's --lease-default).",
            valueName: "DURATION"))
    var lease: String?

    @Option(
        help: ArgumentHelp(
            "How long DNS responses may be cached (default: the check interval, the lease or the server's --ttl).",
            valueName: "SECONDS"))
    var ttl: String?

    @Option(help: ArgumentHelp("UP, STARTING or OUT_OF_SERVICE (default: UP).", valueName: "STATUS"))
    var status: String?

    @Flag(help: "Keep running, send heartbeats, and deregister on exit.") var keep = false

    @OptionGroup(title: "Health checks") var checks: CheckOptions

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let instance = try instance()
        let api = try client.api()
        guard keep else {
            let grant = try await api.call { client throws(RegdnsError) in try await client.registerOnce(instance) }
            return report(grant, of: instance)
        }
        // Trap signals first, so that one that arrives during the registration does not leave the instance behind.
        let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
        let registration = try await api.call { client throws(RegdnsError) in try await client.register(instance) }
        report(registration.grant, of: instance)
        let watcher: Task<Void, Never> = TokenWatcher.start(api)
        defer { watcher.cancel() }
        // The registration sends heartbeats in the background, so just wait for a signal.
        for await _ in signals { break }
        try await registration.deregisterRetrying()
    }

    /// Builds the instance to register from the command line.
    private func instance() throws(UserError) -> NewInstance {
        var instance = try options.instance(lease: lease, ttl: ttl)
        try options.rejectMistypedAddress()
        if let status { instance.status = InstanceStatus(rawValue: status) }
        instance.checks = try checks.checks()
        return instance
    }

    private func report(_ grant: RegdnsClient.Grant, of instance: NewInstance) {
        let leaseSeconds = grant.lease?.components.seconds
        if client.output == .json {
            var fields: [(String, JSONValue)] = [("id", .string(grant.id))]
            if let leaseSeconds { fields.append(("ttl", .number(String(leaseSeconds)))) }
            if let other = grant.replaced {
                fields.append(
                    ("replaced", ["service_name": .string(other.service), "endpoint": .string(other.endpoint)]))
            }
            StandardStreams.print(JSONValue.object(fields).line)
        } else {
            StandardStreams.print(grant.id)
        }
        var notes = RegistrationNotes(instance, grant)
        (notes.sendsHeartbeats, notes.namespace) = (keep, client.namespace)
        for line in notes.lines() { StandardStreams.printError(line) }
    }
}

import ArgumentParser
import Basics
import JSON
import RegistryClient
import ServerRuntime
import Settings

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

            The ID goes to standard output and notices go to standard error.
            """,
            examples: "regdns add db 10.0.0.9:5432 --lease never",
            "regdns add web 10.0.0.8:8000 --tag v2 --lease 30s --keep"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @Argument(help: ArgumentHelp("HOST, HOST:PORT, [IPv6]:PORT or a URL.", valueName: "ENDPOINT"))
    var endpoint: String

    @Option(name: .customLong("tag"), help: ArgumentHelp("Tag for the instance. Can be repeated.", valueName: "TAG"))
    var tags: [String] = []

    @Option(help: ArgumentHelp("Instance ID (default: derived from the service and endpoint).", valueName: "ID"))
    var id: String?

    @Option(
        help: ArgumentHelp(
            "How long the instance lives without a heartbeat, or 'never' (default: the server's --lease-default).",
            valueName: "DURATION"))
    var lease: String?

    @Option(help: ArgumentHelp("How long DNS responses may be cached.", valueName: "SECONDS"))
    var ttl: String?

    @Option(
        help: ArgumentHelp(
            "Endpoint type: tcp, udp, http, https or user (default: the URL's scheme, or tcp).", valueName: "TYPE"))
    var type: String?

    @Option(help: ArgumentHelp("SRV priority.", valueName: "N")) var priority: Int?
    @Option(help: ArgumentHelp("SRV weight.", valueName: "N")) var weight: Int?
    @Option(help: ArgumentHelp("Text of the TXT record.", valueName: "TEXT")) var text: String?
    @Option(help: ArgumentHelp("Any JSON value to store with the instance.", valueName: "JSON")) var metadata: String?
    @Option(help: ArgumentHelp("UP, STARTING or OUT_OF_SERVICE (default: UP).", valueName: "STATUS"))
    var status: String?

    @Flag(help: "Keep running, send heartbeats, and deregister on exit.") var keep = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let instance = try instance()
        let api = try client.api()
        guard keep else {
            return report(try await api.call { client throws(RegdnsError) in try await client.registerOnce(instance) })
        }
        let registration = try await api.call { client throws(RegdnsError) in try await client.register(instance) }
        report(registration.grant)
        // The registration sends heartbeats in the background, so just wait for a signal.
        try await Interruption.run { try await Task.sleep(for: .seconds(1 << 30)) }
        try await api.call { _ throws(RegdnsError) in try await registration.deregister() }
    }

    private func report(_ grant: RegdnsClient.Grant) {
        let leaseSeconds = grant.lease?.components.seconds
        if client.output == .json {
            let lease = leaseSeconds.map { [("ttl", JSONValue.number(String($0)))] } ?? []
            StandardStreams.print(JSONValue.object([("id", .string(grant.id))] + lease).line)
        } else {
            StandardStreams.print(grant.id)
        }
        for line in notes(grant).lines() { StandardStreams.printError(line) }
    }

    private func notes(_ grant: RegdnsClient.Grant) -> RegistrationNotes {
        RegistrationNotes(
            service: service, id: grant.id, endpoint: endpoint, names: grant.names, dnsReason: grant.dnsReason,
            hasText: text?.isEmpty == false,
            isOutOfService: status?.uppercased() == "OUT_OF_SERVICE", sendsHeartbeats: keep,
            requestedSeconds: lease.flatMap(DurationText.parse)?.components.seconds,
            leaseSeconds: grant.lease?.components.seconds, namespace: client.namespace)
    }

    /// Builds the instance to register from the command line.
    private func instance() throws(UserError) -> NewInstance {
        var instance = NewInstance(service, at: endpoint)
        if let type { instance.type = EndpointType(rawValue: type) }
        if lease == "never" {
            instance.lease = .never
        } else if let lease {
            guard let duration = DurationText.parse(lease), duration.components.attoseconds == 0,
                duration >= .seconds(1), duration.components.seconds <= Int64(UInt32.max)
            else {
                throw UserError(
                    what: "--lease", why: "\(PlainText.quoted(lease)) is not a valid lease",
                    remedy: "use whole seconds, minutes or hours, such as 30s or 1h30m, or 'never'")
            }
            instance.lease = .time(duration)
        }
        if let ttl {
            guard let seconds = ValueParser<Int>.seconds.read(ttl) else {
                throw UserError(
                    what: "--ttl", why: "\(PlainText.quoted(ttl)) is not a number of seconds",
                    remedy: "use a value such as 3600 or 1h")
            }
            instance.answerTTL = .seconds(seconds)
        }
        if let metadata {
            do {
                instance.metadata = try JSONValue.parse(Array(metadata.utf8))
            } catch {
                throw UserError(
                    what: "--metadata", why: "\(PlainText.quoted(metadata)) is not valid JSON",
                    remedy: #"use a value such as '{"zone": "a"}'"#)
            }
        }
        instance.id = id
        instance.tags = tags
        instance.text = text ?? ""
        (instance.priority, instance.weight) = (priority ?? 0, weight ?? 0)
        if let status { instance.status = InstanceStatus(rawValue: status) }
        return instance
    }
}

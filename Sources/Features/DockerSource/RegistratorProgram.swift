import Basics
import CommandSupport
import Discovery
import HTTPClient
import HealthChecks
import Logging
import RegistryStore
import ServerRuntime
package import Settings

/// Emulates `registrator`: watches a Docker engine and registers its containers in regdns or another registry.
///
/// Containers are mapped to instances by the same source that `--catalog-docker` uses.
package struct RegistratorProgram {
    private static let name = "registrator"

    private typealias Flag = GoFlags.Flag

    private static let flags = [
        Flag(name: "ip", summary: "IP address to register for published ports"),
        Flag(name: "internal", summary: "Register container ports instead of published ports", isSwitch: true),
        Flag(name: "explicit", summary: "Register only containers that set SERVICE_NAME", isSwitch: true),
        Flag(name: "useIpFromLabel", summary: "Container label that holds the address to register"),
        Flag(name: "tags", summary: "Tags for all services. Can use templates such as {{.Name}}"),
        Flag(name: "ttl", summary: "Seconds until a registration expires without a refresh (default: 0, never)"),
        Flag(name: "ttl-refresh", summary: "Seconds between refreshes"),
        Flag(name: "resync", summary: "Seconds between full resynchronizations (default: 0, never)"),
        Flag(name: "cleanup", summary: "Remove registrations of containers that no longer exist", isSwitch: true),
        Flag(name: "deregister", summary: "'always' (default), or 'on-success' to keep failed containers registered"),
        Flag(
            name: "retry-attempts",
            summary: "Connection retries at startup (default: -1, unlimited)"),
        Flag(name: "retry-interval", summary: "Milliseconds between retries (default: 2000)"),
    ]

    private static let version = Flag(name: "version", summary: "", isSwitch: true)

    /// Maps Registrator's flags to the equivalent settings of `regdns serve`.
    private static let settings: [(flag: String, setting: SettingSpec)] = [
        ("ip", DockerSettings.address.spec), ("internal", DockerSettings.isInternal.spec),
        ("explicit", DockerSettings.isExplicit.spec), ("useIpFromLabel", DockerSettings.addressLabel.spec),
        ("tags", DockerSettings.tags.spec), ("deregister", DockerSettings.deregister.spec),
    ]

    /// Maps the TLS and lease settings to the Docker variable or flag that sets them, for error messages.
    private static let settingLocations: [(setting: SettingSpec, displayName: String)] = [
        (DockerSettings.authority.spec, "DOCKER_CERT_PATH"), (DockerSettings.certificate.spec, "DOCKER_CERT_PATH"),
        (DockerSettings.key.spec, "DOCKER_CERT_PATH"), (DockerSettings.lease.spec, "-ttl"),
    ]

    let docker: DockerSourceConfiguration
    let address: TargetAddress
    private(set) var rules = Publisher.Rules()
    /// How many times to retry the registry at startup, or nil for no limit.
    let attempts: Int?
    /// The pause between connection retries at startup.
    let interval: Duration
    private let environment: [String: String]

    /// Returns whether `arguments` are a registry URL, alone or after one of Registrator's flags.
    package static func recognizes(_ arguments: ArraySlice<String>) -> Bool {
        guard let first = arguments.first, let last = arguments.last else { return false }
        let isAddress = last.contains("://") || (try? TargetAddress(last)) != nil
        return isAddress && (arguments.count == 1 || GoFlags.isOne(of: flags, first))
    }

    /// Runs the program until it is interrupted. `table` has all settings of `regdns serve`.
    package static func run(_ arguments: some Collection<String>, table: SettingTable) async throws(UserError) {
        let line = try GoFlags(arguments, of: name, flags: flags + [version])
        if line.isHelpRequested { return StandardStreams.print(help) }
        if line.text(version.name) != nil { return StandardStreams.print(BuildInfo.versionText) }
        let program = try RegistratorProgram(line, environment: ProcessEnvironment.environment, table: table)
        try await Interruption.run(program: name) { try await program.publish($0) }
    }

    static func read(_ arguments: [String], environment: [String: String] = [:], table: SettingTable) throws(UserError)
        -> Self
    {
        try Self(GoFlags(arguments, of: name, flags: flags), environment: environment, table: table)
    }

    // MARK: Command line

    private init(_ line: GoFlags, environment: [String: String], table: SettingTable) throws(UserError) {
        self.environment = environment
        guard let registry = line.rest.first, line.rest.count == 1 else {
            let why =
                line.rest.isEmpty
                ? "the registry URL is missing" : "expected 1 argument after the flags, got \(line.rest.count)"
            throw UserError(
                what: Self.name, why: why,
                remedy: "use '\(Self.name) [FLAGS] REGISTRY' with a URL such as \(TargetAddress.forms[0])")
        }
        do throws(TargetAddress.Problem) {
            address = try TargetAddress(registry)
        } catch {
            throw UserError(what: PlainText.quoted(registry), why: error.why, remedy: error.remedy)
        }
        let ttl = try Self.number("ttl", line) ?? 0
        let refresh = try Self.number("ttl-refresh", line) ?? 0
        guard (ttl == 0) == (refresh == 0), ttl == 0 || ttl > refresh else {
            throw UserError(
                what: "-ttl \(ttl) and -ttl-refresh \(refresh)",
                why: "registrations would expire before they are refreshed",
                remedy: "set both, with -ttl greater than -ttl-refresh, or set neither")
        }
        let resync = try Self.number("resync", line) ?? 0
        let attempts = try Self.number("retry-attempts", line, from: -1) ?? -1
        self.attempts = attempts < 0 ? nil : attempts
        interval = .milliseconds(try Self.number("retry-interval", line, from: 1) ?? 2_000)
        docker = try Self.docker(line, ttl: ttl, environment: environment, table: table)
        if ttl > 0 { (rules.lease, rules.renewal) = (ttl, .seconds(refresh)) }
        if resync > 0 { rules.resync = .seconds(resync) }
        if try line.isOn("cleanup") { rules.leftovers = { [docker] in docker.containers.leftovers($0) } }
    }

    private static func number(_ name: String, _ line: GoFlags, from minimum: Int = 0) throws(UserError) -> Int? {
        guard let text = line.text(name) else { return nil }
        guard let number = Int(text), (minimum...Int(Int32.max)).contains(number) else {
            throw UserError(
                what: "-\(name)", why: "\(PlainText.quoted(text)) is not an integer of at least \(minimum)",
                remedy: "use a value such as 30")
        }
        return number
    }

    /// Builds the Docker source's configuration with the server's settings parser.
    private static func docker(
        _ line: GoFlags, ttl: Int, environment: [String: String], table: SettingTable
    ) throws(UserError) -> DockerSourceConfiguration {
        // Registrator's image expects the socket in /tmp.
        let engine = EngineLocator(environment: environment, preferredSockets: ["/tmp/docker.sock"]).find()
        let engineVariable = engine?.variable ?? "DOCKER_HOST"
        var given = tlsSettings(environment)
        given[DockerSettings.engine.spec.name] = [engine?.url ?? "unix:///var/run/docker.sock"]
        for (flag, setting) in settings { given[setting.name] = line.text(flag).map { [$0] } }
        // The lease also determines how long a failed container stays registered.
        if ttl > 0 { given[DockerSettings.lease.spec.name] = ["\(ttl)"] }
        do throws(UserError) {
            let variables = environment.filter { $0.key.hasPrefix("REGDNS_CATALOG_DOCKER_") }
            let values = try SettingValues(table, flags: given, environment: variables)
            guard var configuration = try DockerSourceConfiguration(values, hostName: ProcessEnvironment.hostName)
            else {
                throw UserError(
                    what: engineVariable, why: "does not select an engine",
                    remedy: "use an address such as unix:///var/run/docker.sock")
            }
            configuration.containers.flagPrefix = "-"
            // Other registries would expect separate heartbeats for a second instance.
            configuration.containers.registersBothFamilies = false
            return configuration
        } catch {
            // The engine setting must be last, because its name is a prefix of the others.
            let engineLocation = (setting: DockerSettings.engine.spec, displayName: engineVariable)
            throw error.naming(settings.map { ($0.setting, "-" + $0.flag) } + settingLocations + [engineLocation])
        }
    }

    /// Returns the engine's TLS settings, following the conventions of `docker`.
    private static func tlsSettings(_ environment: [String: String]) -> [String: [String]] {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        var given: [String: [String]] = [:]
        if variable("DOCKER_TLS_VERIFY") != nil {
            let folder = variable("DOCKER_CERT_PATH") ?? (variable("HOME") ?? "") + "/.docker"
            given[DockerSettings.authority.spec.name] = [folder + "/ca.pem"]
            given[DockerSettings.certificate.spec.name] = [folder + "/cert.pem"]
            given[DockerSettings.key.spec.name] = [folder + "/key.pem"]
        }
        return given
    }

    // MARK: Running

    private func publish(_ logger: Logger) async throws {
        let target = try target()
        // Fail instead of retrying: socket access will not change while the process runs, and the user sees the error
        // immediately.
        if let path = docker.origin.socketPath, let refusal = EngineSocket(path).refusal { throw refusal }
        try await waitForRegistry(target, logger)
        logger.info("registering containers from \(docker.origin) in \(address.origin)")
        // Consul runs health checks itself. For a regdns target, this process runs them and reports the results.
        let running = target.supportsOutOfService ? RunningChecks() : nil
        let checks = running.map { ContainerChecks(running: $0, clock: .system, acceptsHeartbeats: false) }
        let source = DockerFeed(docker, clock: .system, checks: checks)
        await withDiscardingTaskGroup { group in
            group.addTask { await running?.run() }
            await Publisher(source, to: target, rules, logger: logger).run()
            group.cancelAll()
        }
    }

    private func target() throws(UserError) -> any RegistryTarget {
        func file(_ variable: String) -> CertificateFiles.File? {
            environment[variable].flatMap { $0.isEmpty ? nil : CertificateFiles.File(location: variable, path: $0) }
        }
        let files = try CertificateFiles(
            authorities: file("CONSUL_CACERT"), certificate: file("CONSUL_TLSCERT"), key: file("CONSUL_TLSKEY"),
            flags: ("CONSUL_TLSCERT", "CONSUL_TLSKEY"))
        let token = environment[address.isRegdns ? ClientVariables.token : "CONSUL_HTTP_TOKEN"]
        return address.target(
            tls: address.origin.isSecure ? try files.clientTLS() : nil, token: token?.isEmpty == true ? nil : token)
    }

    /// Waits until the registry responds.
    private func waitForRegistry(_ target: any RegistryTarget, _ logger: Logger) async throws {
        var failures = 0
        while !Task.isCancelled {
            do throws(TargetError) {
                return try await target.checkConnection()
            } catch {
                failures += 1
                let advice = address.settingOfRegdns.map { "start regdns there with 'regdns serve \($0)'" }
                if let attempts, failures > attempts {
                    throw UserError(
                        .unreachable, what: "registry", why: error.reason,
                        remedy: advice ?? "check that the registry is running and that its URL is correct")
                }
                if failures == 1 {
                    logger.error("\(error.reason); retrying\(advice.map { "; " + $0 } ?? "")")
                }
                try await Task.sleep(for: interval)
            }
        }
    }

    private static var help: String {
        CommandHelp.page(
            "\(name) [FLAGS] REGISTRY",
            CommandHelp.wrap(
                "Runs regdns as a replacement for Registrator: registers the containers of the Docker or Podman engine "
                    + "at DOCKER_HOST or CONTAINER_HOST (default: /tmp/docker.sock, /var/run/docker.sock or Podman's "
                    + "socket). REGISTRY is one of:"),
            TargetAddress.forms.map { "  " + $0 }.joined(separator: "\n"),
            GoFlags.help(flags),
            CommandHelp.wrap(
                "Use REGDNS_CATALOG_DOCKER_* environment variables for any other setting; see 'regdns serve "
                    + "--help'. A regdns server does not need Registrator, because 'regdns serve --catalog-docker' "
                    + "watches the engine directly."),
            example: "\(name) -ttl 30 -ttl-refresh 10 consul://10.0.0.5:8500")
    }
}

extension UserError {
    /// Returns this error with the names of regdns settings replaced by the emulated program's flags and variables.
    fileprivate func naming(_ settingLocations: [(setting: SettingSpec, displayName: String)]) -> UserError {
        func translated(_ text: String) -> String {
            settingLocations.reduce(text) { text, pair in
                text.replacing("--\(pair.setting.name)", with: pair.displayName)
            }
        }
        return UserError(status, what: translated(what), why: translated(why), remedy: translated(remedy))
    }
}

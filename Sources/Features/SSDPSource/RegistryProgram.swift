import Basics
import CommandSupport
import Discovery
import FoundationEssentials
import HTTPClient
import Logging
import NIOCore
import NIOPosix
import RegistryStore
import ServerRuntime
package import Settings

/// Emulates `registry` from RackHD's neighborhood-manager, which registers devices discovered by SSDP in Consul.
///
/// If no Consul agent is running, regdns serves the Consul API itself.
package enum RegistryProgram {
    private static let name = "registry"

    private typealias Flag = GoFlags.Flag

    private static let flags = [
        Flag(name: "address", summary: "HOST:PORT of the Consul agent (default: 127.0.0.1:8500)"),
        Flag(name: "datacenter", summary: "Consul datacenter (default: dc1)"),
    ]

    private static let (defaultHost, defaultPort) = ("127.0.0.1", 8_500)
    private static var defaultAddress: String { "\(defaultHost):\(defaultPort)" }

    /// The parsed command line.
    struct ParsedArguments: Hashable {
        /// The Consul address, or nil to use the default address if something listens there.
        var address: HTTPOrigin?
        var datacenter = "dc1"
    }

    /// Runs the program.
    ///
    /// - Parameter program: The path that the program was invoked by.
    /// - Returns: The `regdns` arguments to run if this process must serve the Consul API itself, or nil if it has
    ///   finished.
    package static func run(_ arguments: some Collection<String>, as program: String, table: SettingTable)
        async throws(UserError) -> [String]?
    {
        let line = try GoFlags(arguments, of: name, flags: flags)
        guard !line.isHelpRequested else {
            StandardStreams.print(help)
            return nil
        }
        let parsed = try read(line)
        let variables = ProcessEnvironment.environment
        let given = variables[SSDPSettings.urns.spec.environmentName].flatMap { $0.isEmpty ? nil : $0 }
        let urns = given ?? file(beside: program, variables) ?? SSDPSettings.rackHD
        let defaults = [
            SSDPSettings.interfaces.spec.environmentName: "all", SSDPSettings.urns.spec.environmentName: urns,
        ]
        ProcessEnvironment.addVariables(defaults, overriding: false)
        if parsed.address == nil, await !isDefaultConsulListening() {
            StandardStreams.print(
                "registry: nothing listens on \(defaultAddress), so regdns serves the Consul API there")
            ProcessEnvironment.addVariables(
                ["REGDNS_HTTP": defaultAddress, "REGDNS_CONSUL_DATACENTER": parsed.datacenter, "REGDNS_ETCD": "off"],
                overriding: false)
            return ["serve"]
        }
        let origin: HTTPOrigin = parsed.address ?? HTTPOrigin(host: defaultHost, port: defaultPort)
        try await Interruption.run(program: name) {
            try await publish(to: origin, datacenter: parsed.datacenter, table: table, logger: $0)
        }
        return nil
    }

    static func read(_ arguments: [String]) throws(UserError) -> ParsedArguments {
        try read(GoFlags(arguments, of: name, flags: flags))
    }

    private static func read(_ line: GoFlags) throws(UserError) -> ParsedArguments {
        try line.requireOnlyFlags()
        var parsed = ParsedArguments()
        if let text = line.text("address") {
            guard !text.isEmpty, !text.contains("/"), let address = try? TargetAddress("consul://" + text) else {
                throw UserError(
                    what: "-address", why: "\(PlainText.quoted(text)) is not a valid Consul address",
                    remedy: "use HOST:PORT, such as \(defaultAddress)")
            }
            parsed.address = address.origin
        }
        parsed.datacenter = line.text("datacenter") ?? parsed.datacenter
        return parsed
    }

    // MARK: Finding registry.json

    /// Returns the directories to search for `registry.json`, in the same order as the original.
    static func folders(beside program: String, _ variables: [String: String]) -> [String] {
        let programDirectory =
            program.lastIndex(of: "/").map { program[..<$0].isEmpty ? "/" : String(program[..<$0]) } ?? "."
        func folder(_ variable: String, _ rest: String = "") -> [String] {
            variables[variable].flatMap { $0.isEmpty ? nil : $0 + rest }.map { [$0] } ?? []
        }
        return ["/etc/infranm.d", programDirectory] + folder("GOPATH", "/bin") + folder("HOME")
    }

    private static func file(beside program: String, _ variables: [String: String]) -> String? {
        folders(beside: program, variables).map { $0 + "/registry.json" }
            .first { FileManager.default.fileExists(atPath: $0) }
    }

    // MARK: External Consul

    /// Returns whether the default Consul address accepts connections.
    private static func isDefaultConsulListening() async -> Bool {
        let connection = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(2))
            .connect(host: defaultHost, port: defaultPort)
        guard let channel = try? await connection.get() else { return false }
        channel.close(promise: nil)
        return true
    }

    /// Discovers devices with SSDP and registers them in the Consul agent at `origin` until interrupted.
    private static func publish(
        to origin: HTTPOrigin, datacenter: String, table: SettingTable, logger: Logger
    ) async throws(UserError) {
        let variables = ProcessEnvironment.environment.filter {
            $0.key.hasPrefix(SSDPSettings.interfaces.spec.environmentName)
        }
        guard let ssdp = try SSDPConfiguration(SettingValues(table, flags: [:], environment: variables)) else {
            throw UserError(
                what: SSDPSettings.interfaces.spec.environmentName, why: "selects no interface",
                remedy: "set it to an interface such as eth0, or unset it")
        }
        let source = SSDPFeed(ssdp, try SSDPURNList(file: ssdp.urns, registry: nil), clock: .system)
        let target = DeviceTarget(ConsulTarget(TargetServer(origin)), datacenter: datacenter)
        StandardStreams.print("registry: registering devices in Consul at \(origin)")
        await Publisher(source, to: target, .init(), logger: logger).run()
    }

    private static var help: String {
        CommandHelp.page(
            "\(name) [FLAGS]",
            CommandHelp.wrap(
                "Runs regdns as a replacement for RackHD's registry: discovers devices with SSDP and registers "
                    + "them in Consul. The device types come from registry.json (in /etc/infranm.d, next to the "
                    + "program, in $GOPATH/bin or in $HOME), or from RackHD's default list. If -address is not set and "
                    + "nothing listens on \(defaultAddress), regdns serves the Consul API there."),
            GoFlags.help(flags),
            CommandHelp.wrap(
                "REGDNS_CATALOG_SSDP selects the network interfaces (default: all). See 'regdns serve --help'."),
            example: "\(name) -address 10.0.0.5:8500")
    }
}

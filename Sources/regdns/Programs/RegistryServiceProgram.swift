import Basics
import ClusterNode
import CommandSupport
import ServerRuntime
import Settings

/// Emulates the command line of PhysarumSM's `registry-service` by running `regdns serve`.
///
/// The original nodes discover each other over libp2p and each run their own etcd. regdns nodes use gossip instead and
/// serve the etcd API themselves.
enum RegistryServiceProgram {
    private static let name = ReplacedProgram.registryService.rawValue

    private typealias Flag = GoFlags.Flag

    private static let flags = [
        Flag(
            name: "bootstrap",
            summary:
                "--join: /ip4/HOST/tcp/PORT, the gossip port of another node. Can be repeated, or set in "
                + "P2P_BOOTSTRAPS",
            isList: true),
        Flag(name: "psk", summary: "the passphrase in --passphrase-file. Can be set in P2P_PSK"),
        Flag(name: "new-etcd-cluster", summary: "--join-timeout 0s: do not wait for other nodes", isSwitch: true),
        Flag(name: "local", summary: "disable gossip", isSwitch: true),
        Flag(name: "etcd-ip", summary: "the address in --etcd (default: 127.0.0.1)"),
        Flag(name: "etcd-client-port", summary: "the port in --etcd (default: 2379)"),
        Flag(name: "prom-listen-addr", summary: "--metrics (default: :9102)"),
    ]

    /// The ignored flags, which configure the libp2p identity and etcd's own cluster.
    private static let ignoredFlags = [
        Flag(name: "keyfile", summary: "ignored"), Flag(name: "algo", summary: "ignored"),
        Flag(name: "bits", summary: "ignored"), Flag(name: "ephemeral", summary: "ignored", isSwitch: true),
        Flag(name: "etcd-peer-port", summary: "ignored"),
    ]

    /// The settings for `regdns serve` that a command line translates to.
    struct ParsedArguments: Hashable {
        /// Variables derived from explicit flags. They override the environment.
        var overrides: [String: String] = [:]
        /// Variables that apply only if the environment does not set them.
        var defaults = ["REGDNS_METRICS": "0.0.0.0:9102"]
        /// A warning about ignored flags.
        var warning: String?
    }

    /// Translates a `registry-service` command line to `regdns` arguments, and adds the variables for its flags to
    /// `ProcessEnvironment`.
    static func arguments(_ given: some Collection<String>) throws(UserError) -> [String] {
        let line = try GoFlags(given, of: name, flags: flags + ignoredFlags)
        guard !line.isHelpRequested else {
            StandardStreams.print(help)
            return []
        }
        let parsed = try read(line)
        if let warning = parsed.warning { StandardStreams.printError("regdns: " + warning) }
        ProcessEnvironment.addVariables(parsed.defaults, overriding: false)
        ProcessEnvironment.addVariables(parsed.overrides, overriding: true)
        return ["serve"]
    }

    static func read(_ arguments: [String]) throws(UserError) -> ParsedArguments {
        try read(GoFlags(arguments, of: name, flags: flags + ignoredFlags))
    }

    private static func read(_ line: GoFlags) throws(UserError) -> ParsedArguments {
        try line.requireOnlyFlags()
        var parsed = ParsedArguments()
        parsed.overrides["P2P_PSK"] = line.text("psk")
        try readCluster(line, &parsed)
        if line.text("etcd-ip") != nil || line.text("etcd-client-port") != nil {
            parsed.overrides["REGDNS_ETCD"] = try etcd(line).description
        }
        if let address = line.text("prom-listen-addr") { parsed.overrides["REGDNS_METRICS"] = try metrics(address) }
        let unused = ignoredFlags.map(\.name).filter { line.text($0) != nil }.map { "-\($0)" }
        if !unused.isEmpty {
            parsed.warning =
                unused.joined(separator: ", ") + (unused.count == 1 ? " has" : " have")
                + " no effect: regdns needs neither a libp2p identity nor a separate etcd"
        }
        return parsed
    }

    /// Parses the clustering flags.
    private static func readCluster(_ line: GoFlags, _ parsed: inout ParsedArguments) throws(UserError) {
        // This function handles the variable, so clear it to suppress the server's warning about it.
        parsed.overrides["P2P_BOOTSTRAPS"] = ""
        if try line.isOn("local") { return }
        parsed.defaults["REGDNS_GOSSIP"] = "0.0.0.0:7946"
        let isNew = try line.isOn("new-etcd-cluster")
        if isNew { parsed.defaults["REGDNS_JOIN_TIMEOUT"] = "0s" }
        let (texts, source) = Multiaddress.bootstraps(line)
        var seeds: [String] = []
        for text in texts {
            guard let address = Multiaddress(text) else {
                throw UserError(
                    what: source, why: "\(PlainText.quoted(text)) is not a valid node address",
                    remedy: "use the gossip port of another node, such as /ip4/10.0.0.1/tcp/7946")
            }
            seeds.append(address.hostPort)
        }
        if !seeds.isEmpty { parsed.overrides["REGDNS_JOIN"] = seeds.joined(separator: ",") }
        let others = [ClusterSettings.join.spec, ClusterSettings.joinDNS.spec, ClusterSettings.joinDirectory.spec]
        let hasJoinSetting = others.contains { ProcessEnvironment.environment[$0.environmentName]?.isEmpty == false }
        // Require a seed, because a node that has none by mistake would form a separate cluster.
        guard isNew || hasJoinSetting || !seeds.isEmpty else {
            throw UserError(
                what: "-bootstrap", why: "is required unless P2P_BOOTSTRAPS is set",
                remedy: "pass an address such as /ip4/10.0.0.1/tcp/7946, or -new-etcd-cluster on the first node")
        }
    }

    private static func etcd(_ line: GoFlags) throws(UserError) -> SocketEndpoint {
        let (host, port) = (line.text("etcd-ip") ?? "127.0.0.1", line.text("etcd-client-port") ?? "2379")
        let text = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        guard let endpoint = SocketEndpoint.parse(text) else {
            throw UserError(
                what: line.text("etcd-ip") == nil ? "-etcd-client-port" : "-etcd-ip",
                why: "\(PlainText.quoted(text)) is not a valid listen address",
                remedy: "use an IP address and a port such as 2379")
        }
        return endpoint
    }

    /// Parses the metrics listen address. As in Go, an empty host means all addresses.
    private static func metrics(_ text: String) throws(UserError) -> String {
        guard let endpoint = SocketEndpoint.parse(text.hasPrefix(":") ? "0.0.0.0" + text : text) else {
            throw UserError(
                what: "-prom-listen-addr", why: "\(PlainText.quoted(text)) is not a valid listen address",
                remedy: "use an address such as :9102 or 127.0.0.1:9102")
        }
        return endpoint.description
    }

    private static var help: String {
        CommandHelp.page(
            "\(name) [FLAGS]",
            CommandHelp.wrap(
                "Runs regdns as a replacement for PhysarumSM's registry-service. Each flag maps to a setting of "
                    + "'regdns serve':"),
            GoFlags.help(flags + ignoredFlags),
            CommandHelp.wrap(
                "See 'regdns serve --help' for these settings. Use REGDNS_* environment variables for any other "
                    + "setting. REGDNS_HTTP is the address that registry-cli connects to (default: 127.0.0.1:8080)."),
            example: "\(name) -bootstrap /ip4/10.0.0.1/tcp/7946")
    }
}

import Basics
import CommandSupport
import ServerRuntime
import Settings

/// Emulates the command line of `a8registry`, Amalgam8's registry, by running `regdns serve`.
///
/// Each flag has an `A8_*` environment variable that regdns also reads, so a flag is implemented by overriding its
/// variable.
enum Amalgam8Program {
    static let name = "a8registry"

    /// The defaults. Like the original, the server listens on all addresses, which container users rely on.
    private static let defaultVariables = ["A8_API_PORT": "8080"]

    private typealias Flag = GoFlags.Flag

    private static let flags = [
        Flag(name: "log_level", summary: "--log-level"),
        Flag(name: "log_format", summary: "--log-format"),
        Flag(name: "auth_mode", summary: "--auth", isList: true),
        Flag(name: "jwt_secret", summary: "the secret in --jwt-secret-file"),
        Flag(name: "require_https", summary: "--require-https", isSwitch: true),
        Flag(name: "api_port", summary: "--http 0.0.0.0:PORT (default: 8080)"),
        Flag(name: "replication", summary: "--gossip 0.0.0.0:6100 and --join-dir", isSwitch: true),
        Flag(name: "replication_port", summary: "the port of --gossip"),
        Flag(name: "sync_timeout", summary: "--join-timeout"),
        Flag(name: "cluster_dir", summary: "--join-dir"),
        Flag(name: "cluster_size", summary: "--cluster-size"),
        Flag(name: "default_ttl", summary: "--lease-default"),
        Flag(name: "min_ttl", summary: "--lease-min"),
        Flag(name: "max_ttl", summary: "--lease-max"),
        Flag(name: "namespace_capacity", summary: "--namespace-capacity"),
        Flag(name: "store", summary: "--store"),
        Flag(name: "store_address", summary: "--store-address"),
        Flag(name: "store_password", summary: "the password in --store-password-file"),
        Flag(name: "k8s_url", summary: "--catalog-kubernetes"),
        Flag(name: "k8s_token", summary: "the token in --catalog-kubernetes-token-file"),
        Flag(name: "eureka_url", summary: "--catalog-eureka", isList: true),
        Flag(name: "fs_catalog", summary: "--catalog-files"),
    ]

    /// Returns whether `argument` is a flag unique to this program. No other emulated program has `_` in flag names.
    static func hasOwnFlag(_ argument: String) -> Bool {
        GoFlags.isOne(of: flags.filter { $0.name.contains("_") }, argument)
    }

    /// The action that a command line requests.
    enum ParsedArguments: Hashable {
        /// Run `regdns serve` with these environment variables.
        case serve([String: String])
        case help, version
    }

    private static let version = ["version", "v"].map { Flag(name: $0, summary: "", isSwitch: true) }

    /// Parses the command line.
    static func read(_ arguments: some Collection<String>) throws(UserError) -> ParsedArguments {
        let line = try GoFlags(arguments, of: name, flags: flags + version)
        if line.isHelpRequested { return .help }
        if version.contains(where: { line.text($0.name) != nil }) { return .version }
        try line.requireOnlyFlags()
        var variables: [String: String] = [:]
        for flag in flags {
            guard let texts = line.given[flag.name], let last = texts.last else { continue }
            variables["A8_" + flag.name.uppercased()] = flag.isList ? texts.joined(separator: ",") : last
        }
        return .serve(variables)
    }

    /// Translates an `a8registry` command line to `regdns` arguments, and adds the variables for its flags to
    /// `ProcessEnvironment`.
    static func arguments(_ given: some Collection<String>) throws(UserError) -> [String] {
        switch try read(given) {
        case .help:
            StandardStreams.print(help)
            return []
        case .version: return ["--version"]
        case .serve(let typed):
            ProcessEnvironment.addVariables(defaultVariables, overriding: false)
            ProcessEnvironment.addVariables(typed, overriding: true)
            return ["serve"]
        }
    }

    static var help: String {
        CommandHelp.page(
            "\(name) [FLAGS]",
            CommandHelp.wrap(
                "Runs regdns as a replacement for the Amalgam8 registry. Each flag can also be set with A8_ and "
                    + "its name in upper case, and maps to a setting of 'regdns serve':"),
            GoFlags.help(flags, dashes: "--"),
            CommandHelp.wrap(
                "See 'regdns serve --help' for these settings. Use REGDNS_* environment variables for any other "
                    + "setting."),
            example: "\(name) --api_port 8080 --auth_mode trusted")
    }
}

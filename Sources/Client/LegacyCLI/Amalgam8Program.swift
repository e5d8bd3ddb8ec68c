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
        Flag(name: "log_level", meaning: "--log-level"),
        Flag(name: "log_format", meaning: "--log-format"),
        Flag(name: "auth_mode", meaning: "--auth", isList: true),
        Flag(name: "jwt_secret", meaning: "the secret in --jwt-secret-file"),
        Flag(name: "require_https", meaning: "--require-https", isSwitch: true),
        Flag(name: "api_port", meaning: "--http 0.0.0.0:PORT (default: 8080)"),
        Flag(name: "replication", meaning: "--gossip 0.0.0.0:6100 and --join-dir", isSwitch: true),
        Flag(name: "replication_port", meaning: "the port of --gossip"),
        Flag(name: "sync_timeout", meaning: "--join-timeout"),
        Flag(name: "cluster_dir", meaning: "--join-dir"),
        Flag(name: "cluster_size", meaning: "--cluster-size"),
        Flag(name: "default_ttl", meaning: "--lease-default"),
        Flag(name: "min_ttl", meaning: "--lease-min"),
        Flag(name: "max_ttl", meaning: "--lease-max"),
        Flag(name: "namespace_capacity", meaning: "--namespace-capacity"),
        Flag(name: "store", meaning: "--store"),
        Flag(name: "store_address", meaning: "--store-address"),
        Flag(name: "store_password", meaning: "the password in --store-password-file"),
        Flag(name: "k8s_url", meaning: "--catalog-kubernetes"),
        Flag(name: "k8s_token", meaning: "the token in --catalog-kubernetes-token-file"),
        Flag(name: "eureka_url", meaning: "--catalog-eureka", isList: true),
        Flag(name: "fs_catalog", meaning: "--catalog-files"),
    ]

    /// Returns whether `word` is a flag unique to this program. No other emulated program has `_` in flag names.
    static func hasOwnFlag(_ word: String) -> Bool {
        GoFlags.isOne(of: flags.filter { $0.name.contains("_") }, word)
    }

    /// The action that a command line requests.
    enum ParsedArguments: Hashable {
        /// Run `regdns serve` with these environment variables.
        case serve([String: String])
        case help, version
    }

    private static let version = ["version", "v"].map { Flag(name: $0, meaning: "", isSwitch: true) }

    /// Parses the command line.
    static func read(_ arguments: some Collection<String>) throws(UserError) -> ParsedArguments {
        let line = try GoFlags(arguments, of: name, flags: flags + version)
        if line.isHelpRequested { return .help }
        if version.contains(where: { line.text($0.name) != nil }) { return .version }
        if let word = line.rest.first {
            throw UserError(
                what: "command line", why: "\(PlainText.quoted(word)) is not a flag of \(name)",
                remedy: "see '\(name) --help'")
        }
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

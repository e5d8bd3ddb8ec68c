import AccessControl
import ArgumentParser
import Basics
import CommandSupport
import ServerRuntime
import Settings

#if AuthoritativeDNS
    import DNSSEC
    import TSIG
#endif

/// `regdns keygen`: generates a secret and prints it or writes it to a new file.
struct KeygenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keygen", abstract: "Generate a gossip key, a token, a user entry, or a DNSSEC or TSIG key.",
        usage: "regdns keygen [<options>] <gossip|token|user|dnssec|tsig> [<NAME>]",
        discussion: CommandHelp.discussion(
            """
            'gossip' generates 32 random bytes in base64, for --gossip-key-file.

            'token' generates 32 random bytes in URL-safe base64, for --operator-token-file or --jwt-secret-file.

            'user' generates a line of --users-file for NAME. Without --password-file, it generates a password and \
            prints it to standard error.

            'dnssec' generates a key pair for --dnssec-key, for the zone NAME (default: skydns.local), and prints its \
            DS record. It writes BASENAME.key and BASENAME.private to the current directory, or to the directory or \
            base name in --out.

            'tsig' generates the key NAME (default: tsig-key) for --tsig-key-file. nsupdate and BIND read the same file.
            """,
            examples: "regdns keygen gossip --out gossip.key", "regdns keygen token --out operator.token",
            "regdns keygen user alice --namespace team --out users", "regdns keygen dnssec example.com",
            "regdns keygen tsig dhcp --out dhcp.key"))

    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case gossip
        case token
        case user
        case dnssec
        case tsig
    }

    enum Algorithm: String, ExpressibleByArgument, CaseIterable {
        case ecdsap256sha256
        case ed25519
        case hmacSHA1 = "hmac-sha1"
        case hmacSHA224 = "hmac-sha224"
        case hmacSHA256 = "hmac-sha256"
        case hmacSHA384 = "hmac-sha384"
        case hmacSHA512 = "hmac-sha512"

        /// Also accepts BIND's upper-case names.
        init?(argument: String) { self.init(rawValue: argument.lowercased()) }
    }

    @Argument(help: ArgumentHelp("The kind of secret.", valueName: "gossip|token|user|dnssec|tsig"))
    var kind: Kind

    @Argument(help: ArgumentHelp("The user name, DNSSEC zone or TSIG key name.", valueName: "NAME"))
    var name: String?

    @Option(help: ArgumentHelp("The user's namespace.", valueName: "NS"))
    var namespace = "default"

    @Option(
        help: ArgumentHelp(
            "Limit the user to keys with this prefix. Can be repeated (default: all keys in the namespace).",
            valueName: "PREFIX"))
    var prefix: [String] = []

    @Option(help: ArgumentHelp("Read the user's password from a file.", valueName: "FILE"), completion: .file())
    var passwordFile: String?

    @Option(
        help: ArgumentHelp(
            "The algorithm (default: ecdsap256sha256 for DNSSEC, hmac-sha256 for TSIG).", valueName: "NAME"))
    var algorithm: Algorithm?

    @Flag(help: "Generate a DNSSEC zone-signing key (flags 256) instead of a key-signing key (flags 257).")
    var zsk = false

    @Option(
        help: ArgumentHelp(
            "Write to a new file with mode 0600 instead of standard output. Fails if the file exists.",
            valueName: "FILE"), completion: .file())
    var out: String?

    func run() throws {
        let hasUserOptions = namespace != "default" || !prefix.isEmpty || passwordFile != nil
        if kind == .dnssec || kind == .tsig, hasUserOptions {
            throw UserError(
                what: "keygen \(kind.rawValue)",
                why: "--namespace, --prefix and --password-file apply only to 'keygen user'",
                remedy: "use 'regdns keygen \(kind.rawValue) NAME'")
        }
        if kind != .dnssec, zsk || algorithm != nil && kind != .tsig {
            throw UserError(
                what: "keygen \(kind.rawValue)",
                why: "\(zsk ? "--zsk" : "--algorithm") does not apply to this kind of key",
                remedy: "remove the option")
        }
        if kind == .gossip || kind == .token, name != nil || hasUserOptions {
            StandardStreams.printError(
                "regdns: keygen \(kind.rawValue): NAME, --namespace, --prefix and --password-file apply only to "
                    + "'keygen user'; use --out to write a file")
        }
        switch kind {
        case .gossip: try SecretOutput.write(SecretOutput.random(.padded), to: out, replacing: false)
        case .token: try SecretOutput.write(SecretOutput.random(.url), to: out, replacing: false)
        case .user:
            try UserGenerator.run(
                name: name, namespace: namespace, prefixes: prefix, passwordFile: passwordFile, out: out)
        case .dnssec, .tsig: try makeDNSKey()
        }
    }

    private func makeDNSKey() throws(UserError) {
        #if AuthoritativeDNS
            if kind == .tsig { return try TSIGKeyGenerator.run(name: name, algorithm: algorithm?.rawValue, out: out) }
            try DNSSECKeyGenerator.run(zone: name, algorithm: algorithm?.rawValue, isZoneSigningKey: zsk, out: out)
        #else
            throw UserError.notInThisBuild("keygen \(kind.rawValue)", trait: "AuthoritativeDNS")
        #endif
    }
}

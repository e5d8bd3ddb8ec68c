import AccessControl
import ArgumentParser
import Basics
import Cryptography
import DNSSEC
import DNSWire
import ServerRuntime
import Settings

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
        case .gossip: try SecretOutput.write(Secret.base64(), to: out, replacing: false)
        case .token: try SecretOutput.write(Secret.urlSafe(), to: out, replacing: false)
        case .user: try makeUser()
        case .dnssec: try makeDNSSECKey()
        case .tsig: try makeTSIGKey()
        }
    }

    private func makeDNSSECKey() throws(UserError) {
        guard out != "-", out != "" else {
            throw UserError(
                what: "--out", why: "a DNSSEC key consists of two files", remedy: "specify a directory or a base name")
        }
        guard [nil, .ecdsap256sha256, .ed25519].contains(algorithm) else {
            throw UserError(
                what: "--algorithm", why: "is not a DNSSEC algorithm", remedy: "use ecdsap256sha256 or ed25519")
        }
        let key = try GeneratedKey(
            zone: SettingValues.domainName(name ?? "skydns.local", location: "NAME"),
            algorithm: algorithm == .ed25519 ? .ed25519 : .ecdsaP256SHA256, isKeySigningKey: !zsk,
            nowSeconds: SystemTime.unixMilliseconds() / 1_000)
        let basename = try key.write(to: out)
        StandardStreams.printError("wrote \(basename).key and \(basename).private")
        StandardStreams.print(key.delegationSignerRecord)
    }

    private func makeUser() throws {
        guard let name, !name.isEmpty, !namespace.isEmpty else {
            throw UserError(
                what: "keygen user", why: "the name and the namespace must not be empty",
                remedy: "use 'regdns keygen user NAME'")
        }
        // Basic authentication separates the name from the password with a colon (RFC 7617).
        guard !name.utf8.contains(UInt8(ascii: ":")) else {
            throw UserError(
                what: "keygen user", why: "a user name cannot contain a colon", remedy: "choose another name")
        }
        let password: String
        if let passwordFile {
            let bytes = try SecretFile(location: "--password-file", path: passwordFile).read()
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw UserError(
                    what: "--password-file \(passwordFile)", why: "is not valid UTF-8",
                    remedy: "save the password as UTF-8")
            }
            password = text
        } else {
            password = Secret.urlSafe()
        }
        let hash = try PasswordHash(of: password)
        let line = UserFile.line(name: name, password: hash, namespace: namespace, prefixes: prefix)
        try SecretOutput.write(line, to: out, replacing: false)
        if passwordFile == nil { StandardStreams.printError("password: \(password)") }
    }
}

/// Generates random secrets as text.
enum Secret {
    private static let byteCount = 32

    static func base64() -> String { Base64Text.encode([UInt8].random(count: byteCount)) }

    /// Returns a secret that needs no escaping in a URL or a header.
    static func urlSafe() -> String { Base64URL.encode([UInt8].random(count: byteCount)) }
}

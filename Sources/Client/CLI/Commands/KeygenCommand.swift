import AccessControl
import ArgumentParser
import Basics
import Cryptography
import ServerRuntime
import Settings

/// `regdns keygen`: generates a secret and prints it or writes it to a new file.
struct KeygenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keygen", abstract: "Generate a gossip key, a token or a user entry.",
        usage: "regdns keygen [<options>] <gossip|token|user|dnssec> [<NAME>]",
        discussion: CommandHelp.discussion(
            """
            'gossip' generates 32 random bytes in base64, for --gossip-key-file.

            'token' generates 32 random bytes in URL-safe base64, for --operator-token-file or --jwt-secret-file.

            'user' generates a line of --users-file for NAME. Without --password-file, it generates a password and \
            prints it to standard error.

            'dnssec' is not available in this version.
            """,
            examples: "regdns keygen gossip --out gossip.key", "regdns keygen token --out operator.token",
            "regdns keygen user alice --namespace team --out users"))

    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case gossip
        case token
        case user
        case dnssec
    }

    @Argument(help: ArgumentHelp("The kind of secret.", valueName: "gossip|token|user|dnssec"))
    var kind: Kind

    @Argument(help: ArgumentHelp("User name, for 'keygen user'.", valueName: "NAME"))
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
            "Write to a new file with mode 0600 instead of standard output. Fails if the file exists.",
            valueName: "FILE"), completion: .file())
    var out: String?

    func run() throws {
        if kind != .user, name != nil || namespace != "default" || !prefix.isEmpty || passwordFile != nil {
            StandardStreams.printError(
                "regdns: keygen \(kind.rawValue): NAME, --namespace, --prefix and --password-file apply only to "
                    + "'keygen user'; use --out to write a file")
        }
        switch kind {
        case .gossip: try SecretOutput.write(Secret.base64(), to: out, replacing: false)
        case .token: try SecretOutput.write(Secret.urlSafe(), to: out, replacing: false)
        case .user: try makeUser()
        case .dnssec:
            throw UserError.notInThisVersion("keygen dnssec", remedy: "use BIND's 'dnssec-keygen' instead")
        }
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

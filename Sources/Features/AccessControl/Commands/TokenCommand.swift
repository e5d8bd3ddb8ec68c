import APISupport
import ArgumentParser
import Basics
import CommandSupport
import Cryptography
import Files
import RegistryStore
import ServerRuntime
import Settings

/// `regdns token`: issues a JSON Web Token for one namespace.
struct TokenCommand: ServerSettingsCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Issue a client token (JWT) for a namespace.",
        usage: "regdns token [<options>] (--namespace <NAME> | --site-peer)",
        discussion: CommandHelp.discussion(
            """
            The token is for servers that run with --auth jwt. The --jwt-* settings come from the same flags, \
            environment variables and configuration file as for 'regdns serve', or else from client.yaml.

            --client-config writes a client.yaml for the token's holder, with the servers, the CA and the new token. \
            Only then does the command contact a server, to list the nodes, and only if --server does not name them.

            If the server verifies tokens with a public key (--jwt-key-file), pass the matching private key with \
            --signing-key.

            With --service, --key-prefix or --read-only, the token is scoped. It can read every service of its \
            namespace, but no other keys than those under its prefixes, and can write only what it names.

            With --subject, 'regdns revoke --subject' can revoke the token even if you no longer have it.
            """,
            examples: "regdns token --namespace team --expires 24h --jwt-secret-file jwt.secret",
            "regdns token --namespace team --config regdns.yaml --service 'web*'",
            "regdns token --namespace team --config regdns.yaml --out team.token",
            "regdns token --namespace team --service db --client-config db.yaml",
            "regdns token --namespace team --expires 30d --signing-key jwt.key",
            "regdns token --site-peer --subject east --expires 365d --config regdns.yaml"))

    @Option(help: ArgumentHelp("Namespace that the token gives access to.", valueName: "NAME"))
    var namespace: String?

    @Flag(help: "Issue a token for another site, which can read only what --export names.")
    var sitePeer: Bool = false

    @Option(help: ArgumentHelp("Name of the token's holder (sub claim).", valueName: "NAME"))
    var subject: String?

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Services that the token may write: a name, or a prefix and '*'.", valueName: "PATTERN"))
    var service: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Keys that the token may read and write, as the etcd API shows them.", valueName: "PREFIX"))
    var keyPrefix: [String] = []

    @Flag(help: "Allow no writes.")
    var readOnly = false

    @Option(help: ArgumentHelp("Lifetime, such as 15m, 24h or 30d, or 'never'.", valueName: "DURATION"))
    var expires: String = Self.defaultLifetime

    @Option(
        help: ArgumentHelp(
            "Write to a new file, or replace a token file, with mode 0600.", valueName: "FILE"),
        completion: .file())
    var out: String?

    @Option(
        help: ArgumentHelp("Write a client.yaml with the token, with mode 0600.", valueName: "FILE"),
        completion: .file())
    var clientConfig: String?

    @Option(
        name: .customLong("server"),
        help: ArgumentHelp("Server URL for --client-config. Can be repeated (default: all nodes).", valueName: "URL"))
    var servers: [String] = []

    @Option(
        help: ArgumentHelp("PEM CA bundle for --client-config (default: that of the CLI).", valueName: "FILE"),
        completion: .file())
    var cacert: String?

    @Option(
        help: ArgumentHelp("The server's configuration file (environment: REGDNS_CONFIG).", valueName: "FILE"),
        completion: .file(extensions: ["yaml", "yml"]))
    var config: String?

    @Option(
        help: ArgumentHelp("Sign with this shared secret (HS256); of several, with the last.", valueName: "FILE"),
        completion: .file())
    var jwtSecretFile: [String] = []

    @Option(
        help: ArgumentHelp("Sign with this private key (PEM; RSA, P-256, P-384 or Ed25519).", valueName: "FILE"),
        completion: .file())
    var signingKey: String?

    @Option(
        help: ArgumentHelp("The server's public keys, to check that they match --signing-key.", valueName: "FILE"),
        completion: .file())
    var jwtKeyFile: String?

    @Option(help: ArgumentHelp("Value of the aud claim. Can be repeated.", valueName: "AUDIENCE"))
    var jwtAudience: [String] = []

    @Option(help: ArgumentHelp("Value of the iss claim.", valueName: "ISSUER"))
    var jwtIssuer: String?

    private static let defaultLifetime: String = "24h"
    private static let maxKeyFileBytes = 1 << 20

    func validate() throws {
        guard namespace == nil, !sitePeer else { return }
        throw ValidationError("Missing expected argument '--namespace <NAME>'")
    }

    func run(table: SettingTable) async throws {
        if clientConfig == nil, !servers.isEmpty || cacert != nil {
            throw UserError(
                what: servers.isEmpty ? "--cacert" : "--server", why: "applies only to --client-config",
                remedy: "remove the option")
        }
        let values = try settings(table, environment: ProcessEnvironment.environment)
        let now: Int64 = RegistryClock.system.unixMilliseconds()
        let token = try issue(values, now: now / 1_000, millisecond: now % 1_000)
        let auth = AccessSettings.auth
        if config != nil || values.entry(auth.spec.name)?.origin != .byDefault, !values.list(auth).contains("jwt") {
            StandardStreams.printError(
                "regdns: warning: a server with these settings does not verify tokens, because auth is not jwt")
        }
        if sitePeer, expires == Self.defaultLifetime {
            StandardStreams.printError(
                "regdns: warning: the other site loses access after \(expires); see --expires")
        }
        if let clientConfig {
            let flags: [String] = servers.map { "--server=\($0)" } + (cacert.map { ["--cacert=\($0)"] } ?? [])
            try await IssuedClientFile(path: clientConfig, client: ClientOptions.parse(flags)).write(token: token)
            if out == nil { return }
        }
        try SecretOutput.write(token, to: out, replacing: out.map(Self.isReplaceable) ?? false)
    }

    /// Only an empty file or an earlier token is replaced, so that a mistyped `--out` cannot destroy a key.
    private static func isReplaceable(_ path: String) -> Bool {
        guard let content = try? TextFile.read(path, maxBytes: 2 * TokenKeys.maxTokenBytes) else { return false }
        // A JWT starts with "eyJ", the Base64 encoding of the start of its JSON header.
        return content.isEmpty || content.starts(with: "eyJ".utf8) && content.contains(UInt8(ascii: "."))
    }

    /// Resolves the settings with the same precedence as `serve`.
    func settings(_ table: SettingTable, environment: [String: String]) throws(UserError) -> SettingValues {
        let flags = [
            AccessSettings.jwtSecretFile.spec.name: jwtSecretFile,
            AccessSettings.jwtKeyFile.spec.name: jwtKeyFile.map { [$0] } ?? [],
            AccessSettings.jwtIssuer.spec.name: jwtIssuer.map { [$0] } ?? [],
            AccessSettings.jwtAudience.spec.name: jwtAudience,
        ]
        let path = config ?? environment[ClientVariables.config].flatMap { $0.isEmpty ? nil : $0 }
        let file = try path.map { path throws(UserError) in try SettingsFile(path: path, table: table) }
        var values = try SettingValues(
            table, flags: flags.filter { !$0.value.isEmpty }, environment: environment, file: file)
        let hasKeys = [AccessSettings.jwtSecretFile, AccessSettings.jwtKeyFile].contains { values.value($0) != nil }
        guard !hasKeys, signingKey == nil, file == nil, let location = ClientFile.location(environment) else {
            return values
        }
        let client: ClientFile = try ClientFile.read(location)
        Self.warnIfOutdated(client, table: table)
        let defaults: [(Setting<String>, String?)] = [
            (AccessSettings.jwtSecretFile, client.jwtSecretFile), (AccessSettings.jwtIssuer, client.jwtIssuer),
            (
                AccessSettings.jwtAudience,
                client.jwtAudiences.isEmpty ? nil : client.jwtAudiences.joined(separator: ",")
            ),
        ]
        for case (let setting, let text?) in defaults where values.value(setting) == nil {
            values.replace(setting.spec.name, by: .init(text: text, origin: .byDefault))
        }
        return values
    }

    /// After a rotation, a node's `client.yaml` may still name a secret that the node no longer accepts.
    private static func warnIfOutdated(_ client: ClientFile, table: SettingTable) {
        let path: String = client.directory + "regdns.yaml"
        guard let used = client.jwtSecretFile, let file = try? SettingsFile(path: path, table: table),
            let values = try? SettingValues(table, flags: [:], environment: [:], file: file),
            let newest = SecretFile.all(AccessSettings.jwtSecretFile, values).last?.path, newest != used
        else { return }
        StandardStreams.printError(
            PlainText.oneLine(
                "regdns: warning: the token is signed with \(used), but the newest secret in \(path) is \(newest); "
                    + "update jwt-secret-file in \(client.path)"))
    }

    /// - Parameter now: seconds since 1970.
    func issue(_ values: SettingValues, now: Int64, millisecond: Int64 = 0) throws(UserError) -> String {
        let namespace: String = namespace ?? Namespace.default.tenant
        try Self.check(namespace: namespace)
        if let subject { try Self.check(subject: subject) }
        let expiry = try lifetimeSeconds().map { now + $0 }
        let hasKeys = [AccessSettings.jwtSecretFile, AccessSettings.jwtKeyFile].contains { values.value($0) != nil }
        let serverKeys = hasKeys ? try TokenFiles(values).read() : nil
        let requirements = ClaimRequirements(
            issuer: values.value(AccessSettings.jwtIssuer), audiences: values.list(AccessSettings.jwtAudience))
        let scope: TokenScope? = try scope()
        let signer = try makeSigner(serverKeys)
        let token: String
        do throws(CryptographyError) {
            token = try signer.token(
                namespace: namespace, expiry: expiry, meeting: requirements, scope: scope,
                origin: TokenOrigin(subject: subject, issued: now * 1_000 + millisecond))
        } catch {
            throw UserError(what: "token", why: "signing failed (\(error))", remedy: "check the signing key")
        }
        do throws(TokenError) {
            guard token.utf8.count <= TokenKeys.maxTokenBytes else { throw .tooLong(token.utf8.count) }
            _ = try serverKeys?.claims(of: token, at: Double(now), requiring: requirements)
        } catch {
            var remedy = "shorten --service, --key-prefix, --jwt-audience or --jwt-issuer"
            if token.utf8.count <= TokenKeys.maxTokenBytes {
                remedy = "set --jwt-key-file to the public key that matches --signing-key"
            }
            throw UserError(what: "token", why: "the server would reject it: \(error)", remedy: remedy)
        }
        return token
    }

    private func makeSigner(_ serverKeys: TokenKeys?) throws(UserError) -> TokenSigner {
        if let signingKey { return try Self.signer(privateKeyFile: signingKey) }
        if let shared = serverKeys?.keys.compactMap({ TokenSigner($0) }).last { return shared }
        throw UserError(
            what: "token", why: serverKeys == nil ? "no signing key is configured" : "a public key cannot sign tokens",
            remedy: serverKeys == nil
                ? "pass the server's --config or --jwt-secret-file, or a private key with --signing-key"
                : "pass the matching private key with --signing-key")
    }

    private static func signer(privateKeyFile path: String) throws(UserError) -> TokenSigner {
        let what = "--signing-key \(path)"
        let pem: [UInt8]
        do throws(TextFile.ReadError) {
            pem = try TextFile.utf8(path, maxBytes: maxKeyFileBytes)
        } catch {
            throw UserError(what: what, why: error.why, remedy: "specify a private key file in PEM format")
        }
        do throws(TokenKeyError) {
            return try TokenSigner(privateKeyPEM: pem)
        } catch {
            throw UserError(what: what, why: error.why, remedy: "expected \(error.expected)")
        }
    }

    private static func check(namespace: String) throws(UserError) {
        guard (try? Namespace(namespace).checkName()) == nil else { return }
        throw UserError(
            what: "--namespace", why: "\(PlainText.quoted(namespace)) is not a valid namespace",
            remedy: "use 1 to \(RegistryLimits().maxNamespaceBytes) bytes without control characters")
    }

    static func check(subject: String) throws(UserError) {
        let hasControls: Bool = subject.utf8.contains { $0 < 0x20 || $0 == 0x7f }
        guard hasControls || !(1...Revocation.maxSubjectBytes).contains(subject.utf8.count) else { return }
        throw UserError(
            what: "--subject", why: "\(PlainText.quoted(subject)) is not a valid subject",
            remedy: "use 1 to \(Revocation.maxSubjectBytes) bytes without control characters")
    }

    /// Nil if the token has full access to its namespace.
    private func scope() throws(UserError) -> TokenScope? {
        if let pattern = service.first(where: { !TokenScope.isValid(pattern: $0) }) {
            throw UserError(
                what: "--service", why: "\(PlainText.quoted(pattern)) is not a valid pattern",
                remedy: "use a service name, or a prefix followed by one '*'")
        }
        if keyPrefix.contains("") {
            throw UserError(what: "--key-prefix", why: "the prefix is empty", remedy: "use a path such as /app/")
        }
        if let prefix = keyPrefix.first(where: { $0.hasSuffix("*") }) {
            throw UserError(
                what: "--key-prefix", why: "\(PlainText.quoted(prefix)) ends with '*'",
                remedy: "omit it, because a prefix covers all keys that start with it")
        }
        if sitePeer {
            guard service.isEmpty, keyPrefix.isEmpty, [nil, Namespace.default.tenant].contains(namespace) else {
                throw UserError(
                    what: "--site-peer", why: "cannot be combined with --service, --key-prefix or another namespace",
                    remedy: "select the services with the server's --export")
            }
            return .sitePeer
        }
        guard !service.isEmpty || !keyPrefix.isEmpty || readOnly else { return nil }
        return TokenScope(services: service, keyPrefixes: keyPrefix, isReadOnly: readOnly)
    }

    /// Nil if the token never expires.
    private func lifetimeSeconds() throws(UserError) -> Int64? {
        if expires == "never" { return nil }
        guard let seconds = DurationText.seconds(orDays: expires), seconds >= 1 else {
            throw UserError(
                what: "--expires", why: "\(PlainText.quoted(expires)) is not a valid lifetime",
                remedy: "use a duration of at least 1s, such as 15m, 24h or 30d, or 'never'")
        }
        return seconds
    }
}

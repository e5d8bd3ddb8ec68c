import AccessControl
import Cryptography
import Files

/// The validated settings for authentication, HTTPS enforcement, trusted proxies and rate limits.
struct AccessConfiguration: Sendable {
    enum Mode: String, Sendable {
        case none, trusted, jwt
    }

    /// The authentication modes, in the order in which they are tried.
    let modes: [Mode]
    /// The JWT verification keys, or nil unless the `jwt` mode is enabled.
    let tokens: TokenFiles?
    /// The file that holds the operator token.
    let operatorToken: SecretFile?
    /// The user file, or nil if there are no users.
    let users: UserFileLocation?
    let requiresHTTPS: Bool
    /// The networks of trusted proxies. If nil, only loopback is trusted.
    let trustedProxies: [IPNetwork]?
    /// The rate limit per namespace, or nil for no limit.
    let requestsPerSecond: Int?

    /// Whether authentication is disabled, so that all clients share one namespace.
    var isOpen: Bool { modes == [.none] }

    init(_ values: SettingValues) throws(UserError) {
        modes = values.list(AccessSettings.auth).compactMap(Mode.init)
        tokens = modes.contains(.jwt) ? try TokenFiles(values) : nil
        operatorToken = modes == [.none] ? nil : SecretFile(AccessSettings.operatorTokenFile, values)
        _ = try operatorToken.map { file throws(UserError) in try Self.operatorToken(file) }
        users =
            modes == [.none] ? nil : CertificateFiles.File(AccessSettings.usersFile, values).map(UserFileLocation.init)
        _ = try users?.read()
        requiresHTTPS = values.value(ListenerSettings.requireHTTPS) ?? false
        let proxies = values.list(ListenerSettings.trustedProxies)
        trustedProxies = proxies.isEmpty ? nil : proxies
        requestsPerSecond = values.value(RegistrySettings.namespaceRate).flatMap { $0 > 0 ? $0 : nil }
    }

    /// Reads and validates the operator token.
    static func operatorToken(_ file: SecretFile) throws(UserError) -> SecretBytes {
        let token = try file.read()
        guard token.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw file.error("contains a space, a line break or a character that is not printable ASCII")
        }
        return SecretBytes(token)
    }

    // MARK: Warnings

    static func warnings(_ values: SettingValues) -> [String] {
        let modes = values.list(AccessSettings.auth)
        var lines: [String] = []
        func isIdle(_ setting: Setting<String>, _ why: String) {
            guard values.value(setting) != nil else { return }
            lines.append("\(values.place(setting.spec.name)) has no effect: --auth is \(why)")
        }
        if !modes.contains("jwt") {
            isIdle(AccessSettings.jwtSecretFile, "not jwt")
            isIdle(AccessSettings.jwtKeyFile, "not jwt")
            isIdle(AccessSettings.jwtAudience, "not jwt")
            isIdle(AccessSettings.jwtIssuer, "not jwt")
        }
        if modes == ["none"] {
            isIdle(AccessSettings.operatorTokenFile, "none")
            isIdle(AccessSettings.usersFile, "none")
        }
        if let place = modes.firstIndex(of: "trusted"), place < modes.count - 1 {
            let others = modes[(place + 1)...].joined(separator: ", ")
            lines.append(
                "\(values.place("auth")): trusted accepts every token, so \(others) is never tried; put trusted last")
        }
        return lines
    }

    /// Returns a warning for each non-loopback listener that does not authenticate its clients.
    static func openListenerWarnings(_ doors: KeyValuePairs<String, [SocketEndpoint]>, _ values: SettingValues)
        -> [String]
    {
        let modes = values.list(AccessSettings.auth)
        let isTrusting = modes.contains("trusted")
        guard isTrusting || modes.contains("none") else { return [] }
        let what = isTrusting ? "accepts any token" : "has no authentication"
        return doors.flatMap { name, endpoints in
            endpoints.filter { !$0.isLoopback }.map { endpoint in
                "\(values.place(name)) \(endpoint) \(what): anyone who can connect can change or delete "
                    + "any registration; use --auth jwt, listen on 127.0.0.1, or restrict access with a firewall"
            }
        }
    }

    /// Throws if a non-loopback HTTP listener has no authentication, unless `--insecure` is set.
    ///
    /// Amalgam8's registry is open by default, so a listener configured through its variable only gets a warning.
    static func refuseOpenListener(_ listeners: [SocketEndpoint], _ values: SettingValues) throws(UserError) {
        guard values.list(AccessSettings.auth).contains("none"), values.value(RuntimeSettings.insecure) != true,
            let open = listeners.first(where: { !$0.isLoopback }),
            !values.isFromDropInVariable(ListenerSettings.http.spec)
        else { return }
        throw UserError(
            what: values.place("http") + " \(open)",
            why: "with --auth none, anyone on the network could change registrations",
            remedy: "use --auth jwt, listen on 127.0.0.1, or add --insecure to allow this")
    }
}

/// The file that defines etcd users.
struct UserFileLocation: Sendable {
    let file: CertificateFiles.File

    private static let maxFileBytes = 16 << 20

    /// The text of the file. Only comments may be in another encoding: a name with a replaced byte would never match.
    private func text() throws(TextFile.ReadError) -> String {
        let bytes = try TextFile.utf8(file.path, maxBytes: Self.maxFileBytes, invalidBytes: .keep)
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map { line in
            line.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "#") ? [] : Array(line)
        }
        return String(decoding: try TextDecoder.decode(Array(lines.joined(separator: [0x0a]))), as: UTF8.self)
    }

    /// Reads and parses the file.
    func read() throws(UserError) -> UserFile {
        let why: String
        do {
            return try UserFile(text())
        } catch let error as UserFile.Fault {
            why = "line \(error.line): \(error.why)"
        } catch {
            why = (error as? TextFile.ReadError)?.why ?? "cannot be read"
        }
        throw UserError(
            what: "\(file.place) \(file.path)", why: why,
            remedy: "specify a file with one user per line, as written by 'regdns keygen user'")
    }
}

/// The files with the keys that verify JWTs.
struct TokenFiles: Sendable {
    private let secret: SecretFile?
    private let keys: CertificateFiles.File?
    /// Whether tokens may be written as `jwt.TOKEN`, as in Amalgam8's manual. This is enabled when the secret comes
    /// from Amalgam8's variable.
    let allowsPrefix: Bool
    let requirements: ClaimRequirements

    private static let maxFileBytes = 1 << 20

    init(_ values: SettingValues) throws(UserError) {
        secret = SecretFile(AccessSettings.jwtSecretFile, values)
        keys = CertificateFiles.File(AccessSettings.jwtKeyFile, values)
        allowsPrefix = values.isFromDropInVariable(AccessSettings.jwtSecretFile.spec)
        requirements = ClaimRequirements(
            issuer: values.value(AccessSettings.jwtIssuer), audiences: values.list(AccessSettings.jwtAudience))
        guard secret != nil || keys != nil else {
            throw UserError(
                what: values.place("auth") + " jwt", why: "no key is configured to verify tokens",
                remedy: "add --jwt-secret-file or --jwt-key-file")
        }
        _ = try read()
    }

    /// Reads the keys from their files.
    func read() throws(UserError) -> TokenKeys {
        let shared = try secret.map { file throws(UserError) in TokenKey(secret: SecretBytes(try file.read())) }
        return TokenKeys((shared.map { [$0] } ?? []) + (try keys.map(Self.read)?.keys ?? []))
    }

    private static func read(_ file: CertificateFiles.File) throws(UserError) -> TokenKeys {
        let expected: String
        let why: String
        do {
            return try TokenKeys(file: TextFile.utf8(file.path, maxBytes: maxFileBytes, invalidBytes: .keep))
        } catch let error as TokenKeyError {
            (why, expected) = (error.why, error.expected)
        } catch {
            (why, expected) = (
                (error as? TextFile.ReadError)?.why ?? "cannot be read", "a readable PEM or JWKS file"
            )
        }
        throw UserError(what: "\(file.place) \(file.path)", why: why, remedy: "expected \(expected)")
    }
}

import Cryptography
import Tokens

/// Who requests act for, and how they have to come.
struct AccessChoice: Sendable {
    enum Mode: String, Sendable {
        case none, trusted, jwt
    }

    /// In the order in which they are asked.
    let modes: [Mode]
    /// Nil when no mode checks any.
    let tokens: TokenFiles?
    /// Of the operators' token.
    let operatorToken: SecretFile?
    /// Nil: without users.
    let users: UsersPlace?
    let requiresHTTPS: Bool
    /// Nil: this machine's alone.
    let trustedProxies: [NetworkText]?
    /// Nil: any number.
    let requestsPerSecond: Int?

    /// Whether there is one tenant, and everybody is.
    var isOpen: Bool { modes == [.none] }

    init(_ values: SettingValues) throws(UserError) {
        modes = values.list(AccessSettings.auth).compactMap(Mode.init)
        tokens = modes.contains(.jwt) ? try TokenFiles(values) : nil
        operatorToken = modes == [.none] ? nil : SecretFile(AccessSettings.operatorTokenFile, values)
        _ = try operatorToken.map { file throws(UserError) in try Self.operatorToken(file) }
        users = modes == [.none] ? nil : CertificateFiles.File(AccessSettings.usersFile, values).map(UsersPlace.init)
        _ = try users?.read()
        requiresHTTPS = values.value(ListenerSettings.requireHTTPS) ?? false
        let proxies = values.list(ListenerSettings.trustedProxies)
        trustedProxies = proxies.isEmpty ? nil : proxies
        requestsPerSecond = values.value(RegistrySettings.namespaceRate).flatMap { $0 > 0 ? $0 : nil }
    }

    /// The operators' token as it is now.
    static func operatorToken(_ file: SecretFile) throws(UserError) -> SecretOctets {
        let token = try file.read()
        guard token.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw file.error("holds what cannot stand in a header")
        }
        return SecretOctets(token)
    }

    // MARK: What its user may not have meant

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
                "\(values.place("auth")): trusted takes every token, so that \(others) behind it are never asked")
        }
        return lines
    }

    /// Listeners beyond this machine, where nobody proves who he is.
    static func openDoors(_ doors: KeyValuePairs<String, [SocketEndpoint]>, _ values: SettingValues) -> [String] {
        let modes = values.list(AccessSettings.auth)
        let isTrusting = modes.contains("trusted")
        guard isTrusting || modes.contains("none") else { return [] }
        let what = isTrusting ? "believes every token" : "asks nobody who they are"
        return doors.flatMap { name, endpoints in
            endpoints.filter { !$0.isLoopback }.map { endpoint in
                "\(values.place(name)) \(endpoint) \(what): whoever reaches it can change and delete "
                    + "every registration; listen on 127.0.0.1, or have a firewall keep strangers out"
            }
        }
    }

    /// Refuses an HTTP listener that others reach although nobody is asked who he is, unless that is asked for.
    ///
    /// Amalgam8's registry is open to all who reach it, and whoever sets its variable alone has it so: a warning.
    static func refuseOpenListener(_ listeners: [SocketEndpoint], _ values: SettingValues) throws(UserError) {
        guard values.list(AccessSettings.auth).contains("none"), values.value(AccessSettings.insecure) != true,
            let open = listeners.first(where: { !$0.isLoopback }), !values.isForeign(ListenerSettings.http.spec)
        else { return }
        throw UserError(
            what: values.place("http") + " \(open)",
            why: "others could change registrations there, for --auth is none",
            remedy: "listen on 127.0.0.1, or add --insecure to allow it")
    }
}

/// The file with the users of etcd's clients.
struct UsersPlace: Sendable {
    let file: CertificateFiles.File

    private static let bytesMax = 16 << 20

    /// The users as they are now.
    func read() throws(UserError) -> UserFile {
        let why: String
        do {
            return try UserFile(String(decoding: TextFile.read(file.path, maxBytes: Self.bytesMax), as: UTF8.self))
        } catch let error as UserFile.Fault {
            why = "line \(error.line): \(error.why)"
        } catch {
            why = (error as? TextFile.ReadError)?.why ?? "cannot be read"
        }
        throw UserError(
            what: "\(file.place) \(file.path)", why: why,
            remedy: "name a file with a user in each line, as 'regdns keygen user' writes them")
    }
}

/// The files with the keys that tokens are checked with.
struct TokenFiles: Sendable {
    private let secret: SecretFile?
    private let keys: CertificateFiles.File?
    /// Whether tokens may be written `jwt.TOKEN`, as Amalgam8's manual has them: for those who bring its variable.
    let takesPrefix: Bool
    let requirements: ClaimRequirements

    private static let bytesMax = 1 << 20

    init(_ values: SettingValues) throws(UserError) {
        secret = SecretFile(AccessSettings.jwtSecretFile, values)
        keys = CertificateFiles.File(AccessSettings.jwtKeyFile, values)
        takesPrefix = values.isForeign(AccessSettings.jwtSecretFile.spec)
        requirements = ClaimRequirements(
            issuer: values.value(AccessSettings.jwtIssuer), audiences: values.list(AccessSettings.jwtAudience))
        guard secret != nil || keys != nil else {
            throw UserError(
                what: values.place("auth") + " jwt", why: "there is no key that tokens could be checked with",
                remedy: "add --jwt-secret-file or --jwt-key-file")
        }
        _ = try read()
    }

    /// The keys as they are now.
    func read() throws(UserError) -> TokenKeys {
        let shared = try secret.map { file throws(UserError) in TokenKey(secret: SecretOctets(try file.read())) }
        return TokenKeys((shared.map { [$0] } ?? []) + (try keys.map(Self.read)?.keys ?? []))
    }

    private static func read(_ file: CertificateFiles.File) throws(UserError) -> TokenKeys {
        let expected: String
        let why: String
        do {
            return try TokenKeys(file: TextFile.read(file.path, maxBytes: bytesMax))
        } catch let error as TokenKeyError {
            (why, expected) = (error.why, error.expected)
        } catch {
            (why, expected) = (
                (error as? TextFile.ReadError)?.why ?? "cannot be read", "a file that this user may read"
            )
        }
        throw UserError(what: "\(file.place) \(file.path)", why: why, remedy: "expected: \(expected)")
    }
}

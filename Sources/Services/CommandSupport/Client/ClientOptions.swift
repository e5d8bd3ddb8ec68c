package import ArgumentParser
import Basics
import FoundationEssentials
import HTTPClient
import RegistryClient
import ServerRuntime
package import Settings

/// The options that all client commands share.
package struct ClientOptions: ParsableArguments {
    @Option(
        name: .customLong("server"),
        help: ArgumentHelp(
            "Server URL (default: those in client.yaml, or \(ServerURL.defaultText); environment: "
                + "\(ClientVariables.server)). Repeat the option or separate URLs with commas to fail over "
                + "between servers.",
            valueName: "URL"))
    package var servers: [String] = []

    @Option(help: ArgumentHelp("Bearer token (environment: \(ClientVariables.token)).", valueName: "TOKEN"))
    package var token: String?

    @Option(
        help: ArgumentHelp("Read the bearer token from a file, and again when a server rejects it.", valueName: "FILE"),
        completion: .file())
    package var tokenFile: String?

    @Option(
        help: ArgumentHelp(
            "Namespace to use with the operator token. Without a token, the name is sent as the token, for a server "
                + "with --auth trusted.", valueName: "NS"))
    package var namespace: String?

    @Option(
        help: ArgumentHelp(
            "PEM CA bundle that verifies the server's certificate (default: the system's CAs; environment: "
                + "\(ClientVariables.authorities)).", valueName: "FILE"), completion: .file())
    package var cacert: String?

    @Option(
        help: ArgumentHelp(
            "PEM client certificate (environment: \(ClientVariables.certificate)).", valueName: "FILE"),
        completion: .file())
    package var cert: String?

    @Option(
        help: ArgumentHelp(
            "PEM private key of the client certificate (default: the --cert file; environment: "
                + "\(ClientVariables.key)).",
            valueName: "FILE"), completion: .file())
    package var key: String?

    @Option(
        help: ArgumentHelp("Output format (default: table on a terminal, otherwise json).", valueName: "FORMAT"))
    package var output: OutputFormat?

    package init() {}

    package var format: OutputFormat { output ?? .automatic }

    /// Whether requests may act for another namespace than the default one.
    package var selectsTenant: Bool {
        namespace != nil || namesToken || (try? fileWithToken(for: serverURLs())) != nil
    }

    /// Whether a flag or a variable names the servers.
    package var namesServers: Bool { !servers.isEmpty || Self.variable(ClientVariables.server) != nil }

    /// Whether the servers are other than the default one. An invalid `client.yaml` counts, so that it is reported.
    package var selectsServers: Bool {
        do {
            return try namesServers || ClientFile.find()?.servers.isEmpty == false
        } catch {
            return true
        }
    }

    /// The flags, quoted for a shell, that a suggested command needs to reach the same registry. `--token` is omitted.
    package var repeatedArguments: [String] {
        let flags: [(name: String, value: String?)] =
            servers.map { ("--server", $0) } + [
                ("--token-file", tokenFile), ("--namespace", namespace), ("--cacert", cacert), ("--cert", cert),
                ("--key", key),
            ]
        return flags.flatMap { name, value in value.map { [name, ShellWord.quoted($0)] } ?? [] }
    }

    /// The servers selected by the flags, the environment or `client.yaml`.
    package func serverURLs() throws(UserError) -> [ServerURL] {
        if !namesServers, let listed = try ClientFile.find()?.servers, !listed.isEmpty { return listed }
        let variable: String? = Self.variable(ClientVariables.server)
        let named = servers.isEmpty ? variable ?? ServerURL.defaultText : servers.joined(separator: ",")
        var urls: [ServerURL] = []
        for text in named.split(separator: ",", omittingEmptySubsequences: false) {
            urls.append(try ServerURL(PlainText.trimmed(text) { $0.isWhitespace && !$0.isNewline }))
        }
        return urls
    }

    /// Returns these options without the other servers of `client.yaml`, which lists its own node first. Use it where
    /// a peer cannot stand in for that node.
    package func withoutListedPeers() throws(UserError) -> ClientOptions {
        var options: ClientOptions = self
        if !namesServers, let first = try ClientFile.find()?.servers.first { options.servers = [first.description] }
        return options
    }

    /// Returns a client for the servers of `serverURLs`.
    package func api() throws(UserError) -> APIClient {
        let urls = try serverURLs()
        if let namespace, !ServerLink.isNamespace(namespace) {
            throw UserError(
                what: "--namespace", why: "\(PlainText.quoted(namespace)) is not a valid namespace name",
                remedy: "use a non-empty name without control characters or surrounding spaces")
        }
        if let file = try fileWithToken(for: urls) {
            return try APIClient(
                servers: urls, token: file.token, for: file.servers, certificates: try certificates(),
                renewToken: Self.renewer { () throws(UserError) in try Self.token(replacing: file) }
            ).selecting(namespace: namespace)
        }
        let token = try bearerToken()
        // With `--auth trusted` the token is the namespace name, as in Amalgam8. The default namespace needs no token.
        let bearer = token ?? (namespace == "default" ? nil : namespace)
        if token == nil, let bearer, !ServerLink.isToken(bearer) {
            throw UserError(
                what: "--namespace", why: "a name that is not ASCII cannot be sent as a token",
                remedy: "add the operator token with --token-file")
        }
        let api = try APIClient(
            servers: urls, token: bearer, certificates: try certificates(), renewToken: tokenRenewer)
        return token == nil ? api : api.selecting(namespace: namespace)
    }

    /// The TLS files named by the flags or the environment, and otherwise the CA in `client.yaml`.
    ///
    /// - Parameter isForOtherServer: Whether the connection is not to one of `serverURLs`.
    package func certificates(isForOtherServer: Bool = false) throws(UserError) -> CertificateFiles {
        let named: CertificateFiles = try .ofClient(authorities: cacert, certificate: cert, key: key)
        guard named.authorities == nil, let file = try ClientFile.find(), let pem = file.authorities else {
            return named
        }
        var files = try CertificateFiles(
            authorities: .init(location: "ca in", path: file.path, content: Array(pem.utf8)),
            certificate: named.certificate, key: named.key, flags: ("--cert", "--key"))
        // A server that the file does not list may be a newer node of its cluster, or may be unrelated.
        let urls: [ServerURL] = try serverURLs()
        files.addsSystemAuthorities = isForOtherServer || !urls.contains(where: file.servers.contains)
        return files
    }

    /// The API for a command whose result is the same in every namespace.
    ///
    /// Without a token, `--namespace` is the credential for `--auth trusted`, so it remains accepted with a warning.
    package func nodeAPI(command: String) throws(UserError) -> APIClient {
        guard namespace != nil else { return try api() }
        let error = UserError(
            what: "--namespace", why: "'regdns \(command)' is not limited to a namespace", remedy: "remove the option")
        guard try bearerToken() == nil, try fileWithToken(for: serverURLs()) == nil else { throw error }
        StandardStreams.printError(error.description)
        return try api()
    }

    private static func variable(_ name: String) -> String? {
        ProcessEnvironment.environment[name].flatMap { $0.isEmpty ? nil : $0 }
    }

    private var namesToken: Bool { token != nil || tokenFile != nil || Self.variable(ClientVariables.token) != nil }

    /// Returns `client.yaml` if its token is the one to use for one of `urls`.
    private func fileWithToken(for urls: [ServerURL]) throws(UserError) -> ClientFile? {
        guard !namesToken, let file = try ClientFile.find(), file.token != nil else { return nil }
        return urls.contains(where: file.servers.contains) ? file : nil
    }

    /// Reads the file again. A token for another cluster is not taken, because the client keeps its servers.
    private static func token(replacing old: ClientFile) throws(UserError) -> String {
        let new: ClientFile = try ClientFile.read(old.path)
        guard let token = new.token, new.servers.contains(where: old.servers.contains) else {
            throw UserError(
                what: old.path, why: "no longer has a token for these servers", remedy: "restart the command")
        }
        return token
    }

    /// The token from `--token`, `--token-file` or the environment.
    private func bearerToken() throws(UserError) -> String? {
        guard let tokenFile else { return token ?? Self.variable(ClientVariables.token) }
        guard token == nil else {
            throw UserError(
                what: "--token-file", why: "cannot be combined with --token", remedy: "use only one of them")
        }
        return try Self.token(inFile: tokenFile)
    }

    /// Nil unless the token is in a file that can be read twice, unlike a pipe.
    private var tokenRenewer: BearerToken.Renewer? {
        guard let tokenFile else { return nil }
        let target: String = URL(filePath: tokenFile).resolvingSymlinksInPath().path
        let type = (try? FileManager.default.attributesOfItem(atPath: target))?[.type] as? FileAttributeType
        guard type == .typeRegular else { return nil }
        return Self.renewer { () throws(UserError) in try Self.token(inFile: tokenFile) }
    }

    private static func renewer(_ read: @escaping @Sendable () throws(UserError) -> String) -> BearerToken.Renewer {
        {
            do throws(UserError) {
                return try read()
            } catch {
                throw RenewalFailure(description: error.summary)
            }
        }
    }

    private struct RenewalFailure: Error, CustomStringConvertible {
        let description: String
    }

    private static func token(inFile tokenFile: String) throws(UserError) -> String {
        let text = String(decoding: try SecretFile(location: "--token-file", path: tokenFile).read(), as: UTF8.self)
        guard ServerLink.isToken(text) else {
            throw UserError(
                what: "--token-file \(tokenFile)", why: "does not contain a valid token",
                remedy: "put the token on a single line of ASCII text")
        }
        return text
    }
}

extension CertificateFiles {
    /// Returns the TLS files named by the client flags, falling back to the environment variables.
    package static func ofClient(
        authorities: String? = nil, certificate: String? = nil, key: String? = nil
    ) throws(UserError) -> CertificateFiles {
        func file(_ flag: String, _ path: String?, _ variable: String) -> File? {
            if let path { return File(location: flag, path: path) }
            return ProcessEnvironment.environment[variable].flatMap {
                $0.isEmpty ? nil : File(location: variable, path: $0)
            }
        }
        let certificate = file("--cert", certificate, ClientVariables.certificate)
        // As with curl, one file may hold both the certificate and the key.
        let both = certificate.map { File(location: "\($0.location) (without --key)", path: $0.path) }
        return try CertificateFiles(
            authorities: file("--cacert", authorities, ClientVariables.authorities), certificate: certificate,
            key: file("--key", key, ClientVariables.key) ?? both, flags: ("--cert", "--key"))
    }
}

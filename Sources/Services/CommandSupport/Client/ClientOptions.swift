package import ArgumentParser
import Basics
import FoundationEssentials
import HTTPClient
package import RegistryClient
import ServerRuntime
package import Settings

/// The options that all client commands share.
package struct ClientOptions: ParsableArguments {
    @Option(
        name: .customLong("server"),
        help: ArgumentHelp(
            "Server URL (default: \(ServerURL.defaultText); environment: \(ClientVariables.server)). Repeat the "
                + "option or separate URLs with commas to fail over between servers.",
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
        namespace != nil || token != nil || tokenFile != nil
            || ProcessEnvironment.environment[ClientVariables.token]?.isEmpty == false
    }

    /// The flags, quoted for a shell, that a suggested command needs to reach the same registry. `--token` is omitted.
    package var repeatedArguments: [String] {
        let flags: [(name: String, value: String?)] =
            servers.map { ("--server", $0) } + [
                ("--token-file", tokenFile), ("--namespace", namespace), ("--cacert", cacert), ("--cert", cert),
                ("--key", key),
            ]
        return flags.flatMap { name, value -> [String] in
            guard let value else { return [] }
            let isPlain: Bool = value.utf8.allSatisfy { PercentText.isUnreserved($0) || "/:,".utf8.contains($0) }
            return [name, isPlain ? value : "'" + value.replacing("'", with: #"'\''"#) + "'"]
        }
    }

    /// The servers selected by the flags or the environment.
    package func serverURLs() throws(UserError) -> [ServerURL] {
        let environment = ProcessEnvironment.environment
        let variable = environment[ClientVariables.server].flatMap { $0.isEmpty ? nil : $0 }
        let named = servers.isEmpty ? variable ?? ServerURL.defaultText : servers.joined(separator: ",")
        var urls: [ServerURL] = []
        for text in named.split(separator: ",", omittingEmptySubsequences: false) {
            urls.append(try ServerURL(PlainText.trimmed(text) { $0.isWhitespace && !$0.isNewline }))
        }
        return urls
    }

    /// Returns a client for the servers selected by the flags or the environment.
    package func api() throws(UserError) -> APIClient {
        let urls = try serverURLs()
        if let namespace, !ServerLink.isNamespace(namespace) {
            throw UserError(
                what: "--namespace", why: "\(PlainText.quoted(namespace)) is not a valid namespace name",
                remedy: "use a non-empty name without control characters or surrounding spaces")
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
            servers: urls, token: bearer, certificates: try .ofClient(authorities: cacert, certificate: cert, key: key),
            renewToken: tokenRenewer)
        return token == nil ? api : api.selecting(namespace: namespace)
    }

    /// The API for a command whose result is the same in every namespace.
    ///
    /// Without a token, `--namespace` is the credential for `--auth trusted`, so it remains accepted with a warning.
    package func nodeAPI(command: String) throws(UserError) -> APIClient {
        guard namespace != nil else { return try api() }
        let error = UserError(
            what: "--namespace", why: "'regdns \(command)' is not limited to a namespace", remedy: "remove the option")
        guard try bearerToken() == nil else { throw error }
        StandardStreams.printError(error.description)
        return try api()
    }

    /// The token from `--token`, `--token-file` or the environment.
    private func bearerToken() throws(UserError) -> String? {
        guard let tokenFile else {
            return token ?? ProcessEnvironment.environment[ClientVariables.token].flatMap { $0.isEmpty ? nil : $0 }
        }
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
        return {
            do throws(UserError) {
                return try Self.token(inFile: tokenFile)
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

extension APIClient {
    /// Creates a client that fails over between `servers`.
    ///
    /// - Parameters:
    ///   - token: The bearer token, or nil to send none.
    ///   - certificates: The TLS files used for `https` servers.
    ///   - renewToken: See `RegdnsClient.Settings.renewToken`.
    package init(
        servers: [ServerURL], token: String?, certificates: CertificateFiles, renewToken: BearerToken.Renewer? = nil
    ) throws(UserError) {
        if let token, !ServerLink.isToken(token) {
            throw UserError(what: "--token", why: "is not a valid token", remedy: "use a single line of ASCII text")
        }
        // Load the certificates only if needed, because the system's CA bundle is large.
        let tls = servers.contains { $0.origin.isSecure } ? try certificates.clientTLS() : nil
        let bearer = BearerToken(token, renewedBy: renewToken)
        let clients = servers.map { ServerClient(server: $0, sharing: bearer, tls: tls) }
        guard let first = clients.first else {
            throw UserError(
                what: "--server", why: "no server is given", remedy: "use a URL such as \(ServerURL.defaultText)")
        }
        self.init(http: ServerPool(first, others: Array(clients.dropFirst())))
    }

    /// A client for the same servers whose requests select `namespace`. Nil selects the token's own namespace.
    package func selecting(namespace: String?) -> APIClient { changingClients { $0.namespace = namespace } }

    func changingClients(_ change: (inout ServerClient) -> Void) -> APIClient {
        let current = http.current
        let clients = ([current] + http.clients.filter { $0.server != current.server }).map { client in
            var client = client
            change(&client)
            return client
        }
        return APIClient(http: ServerPool(clients[0], others: Array(clients.dropFirst())))
    }
}

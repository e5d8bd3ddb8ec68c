import Basics
import FoundationEssentials
import HTTPClient
import NIOHTTP1
import TLS

/// Servers of another registry that all have the same, and how they are spoken to.
struct RegistryAddresses: Sendable {
    struct Server: Sendable {
        let origin: HTTPOrigin
        /// Before every path, without a slash at its end.
        let prefix: String
        let credentials: HTTPHeaders
    }

    /// The settings of one kind of registry.
    struct Flags: Sendable {
        let urls: Setting<String>
        let authority: Setting<String>
        let certificate: Setting<String>
        let key: Setting<String>

        /// - Parameters:
        ///   - name: `catalog-eureka`, before the names of the others.
        ///   - product: the name of the registry in the help.
        init(_ name: String, product: String, variables: [DropInVariable] = [], help: String) {
            urls = Setting(name, "URL", .url, list: true, secret: true, variables: variables, help: help)
            authority = Setting(
                name + "-ca", "FILE", .path, note: "system CAs",
                help: "CA bundle for verifying the \(product) servers (PEM).")
            certificate = Setting(
                name + "-cert", "FILE", .path, help: "Client certificate for the \(product) servers (PEM).")
            key = Setting(name + "-key", "FILE", .path, help: "Private key of the \(product) client certificate (PEM).")
        }

        /// Those that say nothing without a server.
        var others: [SettingSpec] { [authority.spec, certificate.spec, key.spec] }
    }

    /// The servers that are named.
    private static func texts(_ flags: Flags, _ values: SettingValues) -> [String] {
        values.list(flags.urls).filter { !["off", "false"].contains($0) }
    }

    /// Settings that say nothing to this server.
    static func warnings(_ flags: Flags, _ others: [SettingSpec], _ values: SettingValues) -> [String] {
        guard texts(flags, values).isEmpty else { return [] }
        return CatalogSettings.warnings(others, values, "--\(flags.urls.spec.name) is not set")
    }

    let servers: [Server]
    /// Nil when none is spoken to over TLS.
    let tls: TLSFromFiles<ClientTLS>?

    /// Nil when no server is named.
    init?(_ flags: Flags, _ values: SettingValues, example: String) throws(UserError) {
        let texts = Self.texts(flags, values)
        guard !texts.isEmpty else { return nil }
        var servers: [Server] = []
        for text in texts {
            // It may hold a password and is not repeated.
            guard let server = Server(text) else {
                throw UserError(
                    what: values.place(flags.urls.spec.name), why: "contains an invalid server URL",
                    remedy: "use a URL such as \(example)")
            }
            servers.append(server)
        }
        self.servers = servers
        let files = try CertificateFiles(
            values, authorities: flags.authority, certificate: flags.certificate, key: flags.key)
        guard servers.contains(where: \.origin.isSecure) else {
            if let file = files.first {
                throw UserError(
                    what: "\(file.place) \(file.path)", why: "the connection to \(servers[0].origin) does not use TLS",
                    remedy: "use https:// URLs, or remove this setting")
            }
            tls = nil
            return
        }
        tls = try TLSFromFiles(files, for: "--\(flags.urls.spec.name)") { (parts) throws(TLSPartError) in
            try ClientTLS(parts, protocols: ["http/1.1"])
        }
    }

    /// Where they are, for people: without what only the servers may know.
    var place: String { servers.map(\.origin.description).joined(separator: ", ") }

    /// The same for all nodes that name the same servers, in whatever order.
    var name: String { Set(servers.map(\.origin.description)).sorted().joined(separator: ",") }
}

extension RegistryAddresses.Server {
    /// `http://HOST:PORT/PATH` or `https`; with `USER:PASSWORD@` or `TOKEN@` before the host. Nil for what is none.
    fileprivate init?(_ text: String) {
        guard let parts = URLComponents(string: text.contains("://") ? text : "http://" + text),
            let scheme = parts.scheme?.lowercased(), ["http", "https"].contains(scheme), parts.query == nil,
            parts.fragment == nil, let host = parts.bareHost
        else { return nil }
        let port = parts.port ?? (scheme == "https" ? 443 : 80)
        guard 1...65_535 ~= port else { return nil }
        origin = HTTPOrigin(host: host, port: port, isSecure: scheme == "https")
        var path = parts.percentEncodedPath
        while path.hasSuffix("/") { path.removeLast() }
        prefix = path
        switch (parts.user, parts.password) {
        case (let user?, let password?):
            credentials = ["Authorization": "Basic \(Base64Text.encode(Array("\(user):\(password)".utf8)))"]
        case (let token?, nil) where !token.isEmpty: credentials = ["Authorization": "Bearer \(token)"]
        default: credentials = [:]
        }
    }
}

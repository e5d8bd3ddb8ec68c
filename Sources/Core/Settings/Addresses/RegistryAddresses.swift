import Basics
import FoundationEssentials
package import TLS

/// The URLs, credentials and TLS configuration of an external registry (such as Consul or Eureka) or trace collector.
/// Its servers are interchangeable, so a client may use any of them.
package struct RegistryAddresses: Sendable {
    package struct Server: Sendable {
        /// A name, or an IP address without brackets.
        package let host: String
        package let port: Int
        /// Whether connections use TLS.
        package let isSecure: Bool
        /// The path prefix of all requests, without a trailing slash.
        package let prefix: String
        /// The value of the `Authorization` header, if the URL contains credentials.
        package let authorization: String?

        /// The scheme, host and port, without credentials.
        package var originText: String { (isSecure ? "https://" : "http://") + HostPort.text(host, port) }
    }

    /// The URL and TLS settings for one kind of server.
    package struct Flags: Sendable {
        package let urls: Setting<String>
        package let caBundle: Setting<String>
        package let certificate: Setting<String>
        package let key: Setting<String>

        /// - Parameters:
        ///   - name: The URL setting's name, such as `catalog-eureka`, which also prefixes the other settings.
        ///   - product: The product name used in help texts.
        package init(
            _ name: String, _ placeholder: String = "URL", product: String, variables: [DropInVariable] = [],
            help: String
        ) {
            urls = Setting(
                name, placeholder, .url, list: true, secret: true, canBeOff: true, variables: variables, help: help)
            caBundle = Setting(
                name + "-ca", "FILE", .path, note: "system CAs",
                help: "CA bundle for verifying the \(product) servers (PEM).")
            certificate = Setting(
                name + "-cert", "FILE", .path, help: "Client certificate for the \(product) servers (PEM).")
            key = Setting(name + "-key", "FILE", .path, help: "Private key of the \(product) client certificate (PEM).")
        }

        /// The settings that have no effect without a server URL.
        package var others: [SettingSpec] { [caBundle.spec, certificate.spec, key.spec] }
    }

    /// Returns the configured URLs.
    package static func texts(_ flags: Flags, _ values: SettingValues) -> [String] {
        values.list(flags.urls).filter { !["off", "false"].contains($0) }
    }

    /// Returns warnings about settings that have no effect because no URL is configured.
    package static func warnings(_ flags: Flags, _ others: [SettingSpec], _ values: SettingValues) -> [String] {
        guard texts(flags, values).isEmpty else { return [] }
        return values.noEffectWarnings(others, because: "--\(flags.urls.spec.name) is not set")
    }

    package let servers: [Server]
    /// Nil if no server uses TLS.
    package let tls: ReloadableTLS<ClientTLS>?

    /// Returns nil if no server is configured.
    package init?(_ flags: Flags, _ values: SettingValues, example: String) throws(UserError) {
        let texts = Self.texts(flags, values)
        guard !texts.isEmpty else { return nil }
        try self.init(urls: texts, flags, values, example: example)
    }

    /// - Parameter texts: At least one URL. `servers` has the same order.
    package init(urls texts: [String], _ flags: Flags, _ values: SettingValues, example: String) throws(UserError) {
        var servers: [Server] = []
        for text in texts {
            // The URL may contain a password, so errors do not repeat it.
            guard let server = Server(text) else {
                throw UserError(
                    what: values.location(of: flags.urls.spec.name), why: "contains an invalid server URL",
                    remedy: "use a URL such as \(example)")
            }
            servers.append(server)
        }
        self.servers = servers
        let files = try CertificateFiles(
            values, authorities: flags.caBundle, certificate: flags.certificate, key: flags.key)
        guard servers.contains(where: \.isSecure) else {
            if let file = files.first {
                throw UserError(
                    what: "\(file.location) \(file.path)",
                    why: "the connection to \(servers[0].originText) does not use TLS",
                    remedy: "use https:// URLs, or remove this setting")
            }
            tls = nil
            return
        }
        tls = try ReloadableTLS(files, for: "--\(flags.urls.spec.name)") { (parts) throws(TLSMaterialError) in
            try ClientTLS(parts, protocols: ["http/1.1"])
        }
    }

    /// The servers' origins for display, without credentials.
    package var originsText: String { servers.map(\.originText).joined(separator: ", ") }

    /// An identifier that is equal on all nodes that list the same servers, in any order.
    package var name: String { Set(servers.map(\.originText)).sorted().joined(separator: ",") }
}

extension RegistryAddresses.Server {
    /// Parses `http://HOST:PORT/PATH` or its `https` form, optionally with `USER:PASSWORD@` or `TOKEN@` before the
    /// host. Returns nil if `text` is invalid.
    fileprivate init?(_ text: String) {
        guard let parts = URLComponents(string: text.contains("://") ? text : "http://" + text),
            let scheme = parts.scheme?.lowercased(), ["http", "https"].contains(scheme), parts.query == nil,
            parts.fragment == nil, let host = parts.bareHost
        else { return nil }
        let port = parts.port ?? (scheme == "https" ? 443 : 80)
        guard 1...65_535 ~= port else { return nil }
        self.host = host
        self.port = port
        isSecure = scheme == "https"
        var path = parts.percentEncodedPath
        while path.hasSuffix("/") { path.removeLast() }
        prefix = path
        switch (parts.user, parts.password) {
        case (let user?, let password?):
            authorization = "Basic \(Base64Text.encode(Array("\(user):\(password)".utf8)))"
        case (let token?, nil) where !token.isEmpty: authorization = "Bearer \(token)"
        default: authorization = nil
        }
    }
}

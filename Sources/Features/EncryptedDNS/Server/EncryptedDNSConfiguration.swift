import APISupport
package import Settings
import TLS

/// The values of `EncryptedDNSSettings`, parsed and validated.
package struct EncryptedDNSConfiguration: Sendable {
    let tlsEndpoints: [SocketEndpoint]
    let httpsEndpoints: [SocketEndpoint]
    /// Whether the `--dns-https` listeners use plain HTTP.
    let isHTTPSPlain: Bool
    /// Nil if no listener uses TLS.
    let certificates: ReloadableTLS<DNSServerTLS>?
    let allowsQueriesOnHTTPPort: Bool

    /// Whether `--dns-https` is on.
    package var hasHTTPSPort: Bool { !httpsEndpoints.isEmpty }

    /// Loads the certificate, if a listener needs one.
    package init(_ values: SettingValues) throws(UserError) {
        tlsEndpoints = values.endpoints(EncryptedDNSSettings.tls)
        httpsEndpoints = values.endpoints(EncryptedDNSSettings.https)
        isHTTPSPlain = values.value(EncryptedDNSSettings.plainHTTPS) ?? false
        allowsQueriesOnHTTPPort = HTTPPortSwitch.isOn(in: values)
        certificates = try Self.loadCertificates(values)
    }

    /// Returns the warnings about settings that have no effect.
    package static func warnings(_ values: SettingValues) -> [String] {
        var warnings: [String] = []
        if values.endpoints(EncryptedDNSSettings.https).isEmpty {
            warnings += values.noEffectWarnings([EncryptedDNSSettings.plainHTTPS.spec], because: "--dns-https is off")
        }
        if firstTLSListener(values) == nil {
            warnings += values.noEffectWarnings(
                [EncryptedDNSSettings.certificate.spec, EncryptedDNSSettings.key.spec],
                because: "neither --dns-tls nor --dns-https serves TLS")
        }
        return warnings
    }

    /// Loads the DNS listeners' own certificate or, without one, the certificate and client CAs of the HTTP port.
    /// Returns nil if no listener uses TLS.
    static func loadCertificates(_ values: SettingValues) throws(UserError) -> ReloadableTLS<DNSServerTLS>? {
        var files = try CertificateFiles(
            authorities: nil, certificate: .init(EncryptedDNSSettings.certificate, values),
            key: .init(EncryptedDNSSettings.key, values), flags: ("--dns-tls-cert", "--dns-tls-key"))
        guard let (name, endpoint) = firstTLSListener(values) else { return nil }
        if files.certificate == nil { files = try .ofListeners(values) }
        guard files.certificate != nil else {
            let isHTTPS = name == EncryptedDNSSettings.https.spec.name
            throw UserError(
                what: "\(values.location(of: name)) \(endpoint)",
                why: "DNS over \(isHTTPS ? "HTTPS" : "TLS") requires a certificate",
                remedy: "add --dns-tls-cert and --dns-tls-key, or --tls-cert and --tls-key to encrypt the APIs too"
                    + (isHTTPS ? "; behind a proxy that terminates TLS, add --dns-https-plain true" : ""))
        }
        return try ReloadableTLS(files, for: "encrypted DNS") { (material) throws(TLSMaterialError) in
            try DNSServerTLS(material)
        }
    }

    /// The setting name and the address of the first listener that uses TLS.
    private static func firstTLSListener(_ values: SettingValues) -> (name: String, endpoint: SocketEndpoint)? {
        let isHTTPSPlain = values.value(EncryptedDNSSettings.plainHTTPS) ?? false
        for setting in [EncryptedDNSSettings.tls] + (isHTTPSPlain ? [] : [EncryptedDNSSettings.https]) {
            if let endpoint = values.endpoints(setting).first { return (setting.spec.name, endpoint) }
        }
        return nil
    }
}

/// The TLS configurations of the two listeners, which share a certificate but negotiate different protocols.
struct DNSServerTLS: RenewableTLS {
    let tls: ServerTLS
    let https: ServerTLS

    /// The listeners enforce their own timeouts, which include the handshake.
    init(_ material: TLSMaterial) throws(TLSMaterialError) {
        let clients: ServerTLS.ClientCertificates = material.authorities == nil ? .none : .required
        tls = try ServerTLS(material, protocols: ["dot"], clients: clients, handshakeLimit: nil)
        https = try ServerTLS(material, protocols: ["h2", "http/1.1"], clients: clients, handshakeLimit: nil)
    }

    func renew(_ material: TLSMaterial) throws(TLSMaterialError) {
        try tls.renew(material)
        try https.renew(material)
    }
}

package import Settings

/// The settings of DNS over TLS and DNS over HTTPS.
package enum EncryptedDNSSettings {
    static let tls = Setting(
        "dns-tls", "IP:PORT", .listen, default: "off", list: true,
        help: "Listen address for DNS over TLS (RFC 7858). The standard port is 853.")
    static let https = Setting(
        "dns-https", "IP:PORT", .listen, default: "off", list: true,
        help: "Listen address that serves only DNS over HTTPS (RFC 8484), at /dns-query. The standard port is 443.")
    static let plainHTTPS = Setting(
        "dns-https-plain", "BOOL", .boolean, default: "false",
        help: "Serve --dns-https as plain HTTP, for a reverse proxy that terminates TLS.")
    static let certificate = Setting(
        "dns-tls-cert", "FILE", .path, note: "--tls-cert", reloadable: true,
        help: "Certificate chain (PEM) for --dns-tls and --dns-https only. Reloaded when it changes.")
    static let key = Setting(
        "dns-tls-key", "FILE", .path, note: "--tls-key", reloadable: true,
        help: "Private key for --dns-tls-cert (PEM, unencrypted).")
    static let queriesOnHTTPPort = Setting(
        "http-dns-query", "BOOL", .boolean, default: "true", reloadable: true,
        help: "Also serve /dns-query on the --http port, where it needs no token. The default is false if --dns is off."
    )

    /// All settings, in help order.
    package static let all = [
        tls.spec, https.spec, plainHTTPS.spec, certificate.spec, key.spec, queriesOnHTTPPort.spec,
    ]

    /// Sets the defaults that depend on other settings. With `--dns off`, names resolve only where that is requested.
    package static func applyDefaults(to values: inout SettingValues) {
        let name = queriesOnHTTPPort.spec.name
        guard values.endpoints("dns").isEmpty, values.entry(name)?.origin == .byDefault else { return }
        values.replace(name, by: .init(text: "false", origin: .byDefault))
    }
}

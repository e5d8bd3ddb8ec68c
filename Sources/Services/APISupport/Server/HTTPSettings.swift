package import HTTPServer
package import Settings

/// The settings of the HTTP and metrics listeners. The TLS and browser settings also apply to the etcd listener.
package enum HTTPSettings {
    package static let http = Setting(
        "http", "IP:PORT", .listen, default: "127.0.0.1:8080", list: true, canBeOff: true,
        variables: [DropInVariable("A8_API_PORT") { "0.0.0.0:" + $0 }],
        help: "Listen address for the HTTP API, the dashboard and the Consul and Eureka APIs, or off. A non-loopback "
            + "address needs --auth or --insecure.")
    package static let metrics = Setting(
        "metrics", "IP:PORT", .listen, default: "off", list: true,
        help: "Listen address that serves only /metrics, without authentication or TLS.")
    package static let tlsCertificate = Setting(
        "tls-cert", "FILE", .path,
        help: "Certificate chain (PEM). Enables TLS on --http and --etcd. Reloaded when it changes and on SIGHUP.")
    package static let tlsKey = Setting(
        "tls-key", "FILE", .path,
        help: "Private key for --tls-cert (PEM, unencrypted).")
    package static let tlsCA = Setting(
        "tls-ca", "FILE", .path,
        help: "Certificate of the CA that signs the certificates of all nodes (PEM). Invitations pin it.")
    package static let tlsCAKey = Setting(
        "tls-ca-key", "FILE", .path,
        help: "Private key for --tls-ca (PEM, unencrypted). Enables TLS without --tls-cert: the node issues and renews "
            + "its own certificate.")
    package static let tlsNames = Setting(
        "tls-name", "NAME", .certificateName, list: true,
        help: "Host name or IP address that clients use besides the node's own, for the certificate of --tls-ca-key.")
    package static let tlsClientCA = Setting(
        "tls-client-ca", "FILE", .path,
        help: "CA bundle (PEM). Clients must present a certificate signed by one of these CAs.")
    package static let requireHTTPS = Setting(
        "require-https", "BOOL", .boolean, default: "false", variables: [DropInVariable("A8_REQUIRE_HTTPS")],
        help: "Redirect plain HTTP API requests to HTTPS.")
    package static let trustedProxies = Setting(
        "trusted-proxies", "CIDR", .network, note: "loopback", list: true,
        reloadable: true,
        help: "Networks of the reverse proxies whose X-Forwarded-Proto and X-Forwarded-For headers are trusted.")
    package static let cors = Setting(
        "cors", "ORIGIN", .corsOrigin, note: "none", list: true,
        help: "Origins whose web pages may call the HTTP, etcd, metrics and DoH ports; * allows every origin.")
    package static let allowedHosts = Setting(
        "allowed-hosts", "NAME", .hostPattern, note: "this machine's names", list: true,
        help: "Extra Host names that loopback clients such as a reverse proxy may use: NAME, *.DOMAIN or *.")

    package static let all: [SettingSpec] = [
        http.spec, metrics.spec, tlsCertificate.spec, tlsKey.spec, tlsCA.spec, tlsCAKey.spec, tlsNames.spec,
        tlsClientCA.spec, requireHTTPS.spec, trustedProxies.spec, cors.spec, allowedHosts.spec,
    ]
}

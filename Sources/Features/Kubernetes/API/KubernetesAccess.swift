import Basics
import Discovery
import Files
import FoundationEssentials
import HTTPClient
import NIOHTTP1
package import Settings
import Synchronization
import TLS

/// The API server address and service account credentials that Kubernetes provides to a pod.
struct ServiceAccount: Sendable {
    let directoryPath: String
    let variables: @Sendable () -> [String: String]

    static let mounted = ServiceAccount(directoryPath: "/var/run/secrets/kubernetes.io/serviceaccount") {
        ProcessEnvironment.environment
    }

    var tokenFile: String { directoryPath + "/token" }
    var caFile: String { directoryPath + "/ca.crt" }

    /// The API server's URL, or nil when not running in a pod.
    var server: String? {
        let variables = variables()
        guard let host = variables["KUBERNETES_SERVICE_HOST"], let port = variables["KUBERNETES_SERVICE_PORT"],
            let number = Int(port)
        else { return nil }
        return "\(HTTPOrigin(host: host, port: number, isSecure: true))"
    }
}

/// The address and credentials of a Kubernetes API server.
///
/// Kubernetes rotates these files, so certificates are read again for each connection and the token for each request.
package struct KubernetesAccess: Sendable {
    /// An API server's address and TLS configuration.
    struct Server: Sendable {
        let origin: HTTPOrigin
        /// The path prefix of all API requests, without a trailing slash.
        let prefix: String
        var tls: ClientTLS?
        var serverName: String?
    }

    private enum Location: Sendable {
        case server(String)
        /// The path of a kubeconfig.
        case config(String)
    }

    private final class LastRead: Sendable {
        let certificates = Mutex<[ExpiringCredential]>([])
    }

    private let lastRead: LastRead = LastRead()
    private let apiLocation: Location
    /// The setting and its value, for error messages.
    private let name: String
    private let tokenFile: SecretFile?
    private let caBundle: CertificateFiles.File?

    private static let maxConfigBytes = 1 << 20

    /// Takes the token and the CA bundle from the `--catalog-kubernetes-*` settings.
    ///
    /// - Parameter text: The value of `setting`: a URL, `in-cluster`, or the path of a kubeconfig.
    package init(_ text: String, setting: SettingSpec, _ values: SettingValues) throws(UserError) {
        try self.init(text, setting: setting, values, account: .mounted)
    }

    init(_ text: String, setting: SettingSpec, _ values: SettingValues, account: ServiceAccount) throws(UserError) {
        name = "\(values.location(of: setting.name)) \(text)"
        let isInCluster = text == "in-cluster"
        let remedy = "pass the URL of the API server or the path of a kubeconfig"
        if isInCluster {
            guard let server = account.server else {
                throw UserError(what: name, why: "not running in a Kubernetes pod", remedy: remedy)
            }
            apiLocation = .server(server)
        } else if text.contains("://") {
            apiLocation = .server(text)
        } else {
            apiLocation = .config(text)
        }
        let isURL = if case .server = apiLocation { true } else { false }
        // Deployments that use Amalgam8's variables usually run in a pod, so default to the pod's CA bundle.
        let podCA = CertificateFiles.File(location: name, path: account.caFile)
        let usesPodCA =
            isInCluster
            || values.isFromDropInVariable(setting) && FileManager.default.fileExists(atPath: podCA.path)
        caBundle =
            SourceSettings.text(KubernetesSettings.caBundle, values).map {
                CertificateFiles.File(location: values.location(of: KubernetesSettings.caBundle.spec.name), path: $0)
            } ?? (usesPodCA ? podCA : nil)
        if SourceSettings.text(KubernetesSettings.token, values) != nil {
            tokenFile = SecretFile(KubernetesSettings.token, values, remedy: "use a file that contains only the token")
        } else {
            tokenFile = isInCluster ? SecretFile(location: name, path: account.tokenFile) : nil
        }
        if !isURL, let other = caBundle?.location {
            throw UserError(
                what: other, why: "cannot be combined with the kubeconfig \(text)",
                remedy: "set certificate-authority in the kubeconfig, or pass the URL of the API server")
        }
        // Read everything once, so that errors abort startup.
        _ = try server()
        _ = try token()
    }

    /// The certificates that were read for the latest connection.
    var certificates: [ExpiringCredential] { lastRead.certificates.withLock { $0 } }

    // MARK: Reading

    func server() throws(UserError) -> Server {
        switch apiLocation {
        case .server(let text):
            var server = try Self.server(text, name)
            if server.origin.isSecure {
                let files = try CertificateFiles(
                    authorities: caBundle, certificate: nil, key: nil, flags: ("", ""))
                let tls = try ReloadableTLS(files, for: name) { (parts) throws(TLSMaterialError) in
                    try ClientTLS(parts, protocols: ["http/1.1"])
                }
                server.tls = tls.side
                lastRead.certificates.withLock { $0 = tls.credentials }
            }
            return server
        case .config(let path):
            let config = try self.config(path)
            var server = try Self.server(config.server, name)
            server.serverName = config.serverName
            guard server.origin.isSecure else { return server }
            let parts = TLSMaterial(
                authorities: try bytes(config.caBundle, path), certificate: try bytes(config.certificate, path),
                key: try bytes(config.key, path))
            do throws(TLSMaterialError) {
                server.tls = try ClientTLS(parts, protocols: ["http/1.1"])
                let certificates = try parts.credentials(certificate: "the client certificate in \(name)", bundle: name)
                lastRead.certificates.withLock { $0 = certificates }
            } catch {
                throw UserError(
                    what: name, why: "the kubeconfig's \(error.part) \(error.why)", remedy: "expected \(error.expected)"
                )
            }
            return server
        }
    }

    /// Returns the bearer token for requests, or nil if there is none.
    func token() throws(UserError) -> String? {
        // As with kubectl's --token, an explicit token overrides the kubeconfig.
        if let tokenFile { return try Self.token(in: tokenFile) }
        guard case .config(let path) = apiLocation else { return nil }
        switch try config(path).token {
        case nil: return nil
        case .text(let text): return PlainText.trimmed(text) { $0.isWhitespace }
        case .file(let other):
            return try Self.token(in: SecretFile(location: name, path: Self.path(other, besides: path)))
        }
    }

    private static func token(in file: SecretFile) throws(UserError) -> String {
        String(decoding: try file.read(), as: UTF8.self)
    }

    /// The headers that authenticate a request: the bearer token and any impersonation.
    func credentials() throws(UserError) -> HTTPHeaders {
        var headers = HTTPHeaders()
        if let token = try token() { headers.add(name: "Authorization", value: "Bearer \(token)") }
        guard case .config(let path) = apiLocation, let identity = try config(path).impersonation else {
            return headers
        }
        headers.add(name: "Impersonate-User", value: identity.user)
        if let uid = identity.uid { headers.add(name: "Impersonate-Uid", value: uid) }
        for group in identity.groups { headers.add(name: "Impersonate-Group", value: group) }
        for (key, values) in identity.extra.sorted(by: { $0.key < $1.key }) {
            for value in values { headers.add(name: "Impersonate-Extra-" + PercentEncoding.part(key), value: value) }
        }
        return headers
    }

    /// Returns bytes that identify the cluster regardless of how it is reached: its CA bundle, or else its address.
    /// Whitespace and control characters are removed.
    func identity() throws(UserError) -> [UInt8] { try identifyingText().filter { $0 > 0x20 } }

    private func identifyingText() throws(UserError) -> [UInt8] {
        switch apiLocation {
        case .server(let text):
            guard let caBundle else { return Array("\(try Self.server(text, name).origin)".utf8) }
            return try read(caBundle.path)
        case .config(let path):
            let config = try self.config(path)
            if let caBundle = try bytes(config.caBundle, path) { return caBundle }
            return Array("\(try Self.server(config.server, name).origin)".utf8)
        }
    }

    /// The server URL or kubeconfig path, for display.
    package var description: String {
        switch apiLocation {
        case .server(let text), .config(let text): text
        }
    }

    /// A warning if the token would be sent over the network unencrypted.
    package var warnings: [String] {
        guard let server = try? server(), !server.origin.isSecure, (try? token()) != nil,
            !server.origin.isLoopback
        else { return [] }
        return ["\(name): the token is sent unencrypted; use an https:// URL"]
    }

    private static func server(_ text: String, _ name: String) throws(UserError) -> Server {
        guard let url = HTTPURL(text), url.query == nil else {
            throw UserError(
                what: name, why: "\(PlainText.quoted(text)) is not a valid server URL",
                remedy: "use a URL such as https://10.96.0.1:443")
        }
        var prefix = url.path
        while prefix.hasSuffix("/") { prefix.removeLast() }
        return Server(origin: url.origin, prefix: prefix)
    }

    private func config(_ path: String) throws(UserError) -> KubeConfig {
        let bytes = try read(path)
        do throws(KubeConfig.ParseError) {
            return try KubeConfig(parsing: bytes, hasOwnToken: tokenFile != nil)
        } catch {
            throw UserError(
                what: path + (error.location.map { ":\($0)" } ?? ""), why: error.reason,
                remedy: "regdns uses the kubeconfig's current context")
        }
    }

    private func bytes(_ part: KubeConfig.Part?, _ path: String) throws(UserError) -> [UInt8]? {
        switch part {
        case nil: return nil
        case .file(let other): return try read(Self.path(other, besides: path))
        case .base64(let text):
            guard let bytes = Base64Text.decode(text.utf8.filter { $0 > 0x20 }) else {
                throw UserError(
                    what: path, why: "the embedded certificate or key is not valid base64",
                    remedy: "regenerate the kubeconfig")
            }
            return bytes
        }
    }

    private func read(_ path: String) throws(UserError) -> [UInt8] {
        do {
            return try TextFile.utf8(path, maxBytes: Self.maxConfigBytes, invalidBytes: .keep)
        } catch {
            throw UserError(
                what: name == path ? name : "\(name): \(path)", why: error.why,
                remedy: "check the path and its permissions")
        }
    }

    /// Resolves a path relative to the directory of the kubeconfig at `config`.
    private static func path(_ path: String, besides config: String) -> String {
        if path.hasPrefix("/") { return path }
        guard let slash = config.lastIndex(of: "/") else { return path }
        return config[...slash] + path
    }
}

extension HTTPOrigin {
    /// Whether the host is a loopback address or `localhost`, judging by its name only.
    fileprivate var isLoopback: Bool {
        SocketEndpoint.parse(authority, defaultPort: 80)?.isLoopback ?? false
    }
}

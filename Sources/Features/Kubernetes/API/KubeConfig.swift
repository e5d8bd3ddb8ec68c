import YAML

/// The cluster and user of a kubeconfig's current context, read as `kubectl` does.
struct KubeConfig: Hashable, Sendable {
    struct ParseError: Error, Hashable, Sendable {
        /// The 1-based line and column; nil if the error concerns the whole file.
        let location: String?
        let reason: String
    }

    /// A certificate or key, either inline or in another file.
    enum Part: Hashable, Sendable {
        case base64(String)
        /// Relative to the folder of the kubeconfig.
        case file(String)
    }

    enum Token: Hashable, Sendable {
        case text(String)
        case file(String)
    }

    /// The identity that requests act as, from the `as` fields of a user.
    struct Impersonation: Hashable, Sendable {
        let user: String
        let uid: String?
        let groups: [String]
        let extra: [String: [String]]
    }

    /// The API server's URL.
    let server: String
    /// The name to verify the server's certificate against; nil uses the URL's host.
    let serverName: String?
    let caBundle: Part?
    let certificate: Part?
    let key: Part?
    let token: Token?
    let impersonation: Impersonation?

    /// - Parameter hasOwnToken: whether the caller supplies a token, so that the user's login method does not matter.
    init(parsing bytes: [UInt8], hasOwnToken: Bool = false) throws(ParseError) {
        let root: YAMLValue?
        do throws(YAMLError) {
            root = try YAMLReader.read(bytes)
        } catch {
            throw ParseError(location: error.location.text, reason: error.reason)
        }
        guard let root, let current = root["current-context"]?.text else {
            throw ParseError(location: nil, reason: "current-context is not set")
        }
        let context = try root.named(current, in: "contexts", "context")
        guard let cluster = context["cluster"]?.text else {
            throw ParseError(location: context.location.text, reason: "context \(current) has no cluster")
        }
        let server = try root.named(cluster, in: "clusters", "cluster")
        guard let url = server["server"]?.text else {
            throw ParseError(location: server.location.text, reason: "cluster \(cluster) has no server")
        }
        if let skipsVerify = server["insecure-skip-tls-verify"], skipsVerify.text == "true" {
            throw ParseError(
                location: skipsVerify.location.text,
                reason: "insecure-skip-tls-verify is not supported; set certificate-authority instead")
        }
        if let proxy = server["proxy-url"], proxy.text != nil {
            throw ParseError(
                location: proxy.location.text,
                reason: "proxy-url is not supported; remove it to connect directly, or go through 'kubectl proxy'")
        }
        self.server = url
        serverName = server["tls-server-name"]?.text
        caBundle = server.part("certificate-authority")
        guard let name = context["user"]?.text else {
            (certificate, key, token, impersonation) = (nil, nil, nil, nil)
            return
        }
        let user = try root.named(name, in: "users", "user")
        certificate = user.part("client-certificate")
        key = user.part("client-key")
        // As in kubectl, the file takes precedence, because its content may change.
        token = user["tokenFile"]?.text.map { .file($0) } ?? user["token"]?.text.map { .text($0) }
        impersonation = try Self.impersonation(of: user)
        guard token == nil, certificate == nil, !hasOwnToken else { return }
        for loginMethod in ["exec", "auth-provider", "username"] {
            guard let location = user[loginMethod]?.location else { continue }
            throw ParseError(
                location: location.text,
                reason: "user \(name) logs in with \(loginMethod), which is not supported; "
                    + "pass a token with --catalog-kubernetes-token-file")
        }
    }

    private static func impersonation(of user: YAMLValue) throws(ParseError) -> Impersonation? {
        let uid = try user["as-uid"]?.string(field: "as-uid")
        let groups = try user["as-groups"]?.strings(field: "as-groups") ?? []
        var extra: [String: [String]] = [:]
        if let extraValue = user["as-user-extra"] {
            guard case .map(let fields) = extraValue.content else {
                throw ParseError(location: extraValue.location.text, reason: "as-user-extra: expected a map of lists")
            }
            for field in fields { extra[field.key] = try field.value.strings(field: "as-user-extra") }
        }
        if let name = try user["as"]?.string(field: "as") {
            return Impersonation(user: name, uid: uid, groups: groups, extra: extra)
        }
        guard uid == nil, groups.isEmpty, extra.isEmpty else {
            throw ParseError(
                location: user.location.text, reason: "as-uid, as-groups and as-user-extra require 'as' to be set")
        }
        return nil
    }
}

extension YAMLValue {
    /// Returns a map's value for a key; nil if it is missing or null.
    fileprivate subscript(name: String) -> YAMLValue? {
        guard case .map(let fields) = content else { return nil }
        return fields.first { $0.key == name }.flatMap { $0.value.isNull ? nil : $0.value }
    }

    fileprivate var text: String? {
        if case .text(let text, _) = content, !text.isEmpty { text } else { nil }
    }

    /// The value of a string field; nil if it is empty.
    fileprivate func string(field: String) throws(KubeConfig.ParseError) -> String? {
        guard case .text = content else {
            throw KubeConfig.ParseError(location: location.text, reason: "\(field): expected a string")
        }
        return text
    }

    fileprivate func strings(field: String) throws(KubeConfig.ParseError) -> [String] {
        guard case .list(let values) = content, values.allSatisfy({ $0.text != nil }) else {
            throw KubeConfig.ParseError(location: location.text, reason: "\(field): expected a list of strings")
        }
        return values.compactMap(\.text)
    }

    /// Returns `field` of the element called `name` in the list `list`.
    fileprivate func named(_ name: String, in list: String, _ field: String) throws(KubeConfig.ParseError) -> YAMLValue
    {
        if case .list(let values)? = self[list]?.content,
            let found = values.first(where: { $0["name"]?.text == name })?[field]
        {
            return found
        }
        throw KubeConfig.ParseError(location: self[list]?.location.text, reason: "\(field) \(name) is not defined")
    }

    /// As in kubectl, inline data takes precedence over a file.
    fileprivate func part(_ name: String) -> KubeConfig.Part? {
        self["\(name)-data"]?.text.map { .base64($0) } ?? self[name]?.text.map { .file($0) }
    }
}

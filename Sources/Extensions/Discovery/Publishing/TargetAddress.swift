package import HTTPClient
package import TLS

/// A registry URL in Registrator's format, such as `consul://10.0.0.1:8500`.
package struct TargetAddress: Hashable, Sendable {
    /// How services are stored in the registry.
    private enum Layout: Hashable, Sendable {
        case consul
        case consulKeys(folder: String)
        case etcd(folder: String)
        case skyDNS(domain: String)
        case regdns
    }

    /// Why a URL is invalid, and how to fix it.
    package struct Problem: Error, Hashable, Sendable {
        package let why: String
        package let remedy: String
    }

    /// A registry's default port, and the flag that makes regdns listen on it.
    private struct Defaults {
        let port: Int
        let setting: String
    }

    package private(set) var origin: HTTPOrigin
    private let layout: Layout
    /// The flag that makes a local regdns listen at the default address; nil if the URL names a host or a socket.
    package let settingOfRegdns: String?

    /// Whether the target is regdns's own HTTP API.
    package var isRegdns: Bool { layout == .regdns }

    private static let consul = Defaults(port: 8500, setting: "--http 127.0.0.1:8500")
    private static let etcd = Defaults(port: 4001, setting: "--etcd 127.0.0.1:4001")
    private static let regdns = Defaults(port: 8080, setting: "--http 127.0.0.1:8080")
    /// The supported URL formats.
    package static let forms = [
        "consul://HOST:PORT", "consul-tls://HOST:PORT", "consul-unix:///SOCKET", "consulkv://HOST:PORT/PREFIX",
        "consulkv-unix:///SOCKET:/PREFIX", "etcd://HOST:PORT/PREFIX", "skydns2://HOST:PORT/DOMAIN",
        "regdns://HOST:PORT",
    ]
    private static let remedy = "use one of \(forms.joined(separator: ", "))"

    package init(_ text: String) throws(Problem) {
        guard let colon = text.firstIndex(of: ":") else {
            throw Problem(why: "has no URL scheme", remedy: Self.remedy)
        }
        let kind = text[..<colon]
        let rest = text[text.index(after: colon)...]
        switch kind {
        case "consul-unix", "consulkv-unix": try self.init(socket: rest, hasKeys: kind == "consulkv-unix")
        case "consul", "consul-tls":
            let (origin, path, hasHost) = try Self.parseLocation(rest, Self.consul, isSecure: kind == "consul-tls")
            self.init(
                origin, path.isEmpty ? .consul : .consulKeys(folder: path), hasHost ? nil : Self.consul.setting)
        case "consulkv":
            let (origin, path, hasHost) = try Self.parseLocation(rest, Self.consul)
            self.init(origin, .consulKeys(folder: path), hasHost ? nil : Self.consul.setting)
        case "etcd":
            let (origin, path, hasHost) = try Self.parseLocation(rest, Self.etcd)
            self.init(origin, .etcd(folder: path), hasHost ? nil : Self.etcd.setting)
        case "skydns2":
            let (origin, domain, hasHost) = try Self.parseLocation(rest, Self.etcd)
            guard !domain.isEmpty, !domain.contains("/") else {
                throw Problem(
                    why: "has no valid domain",
                    remedy: "use the SkyDNS domain as the path, as in skydns2:///skydns.local")
            }
            self.init(origin, .skyDNS(domain: domain), hasHost ? nil : Self.etcd.setting)
        case "regdns":
            let (origin, path, hasHost) = try Self.parseLocation(rest, Self.regdns)
            guard path.isEmpty else { throw Problem(why: "must not have a path", remedy: "use regdns://HOST:PORT") }
            self.init(origin, .regdns, hasHost ? nil : Self.regdns.setting)
        default:
            throw Problem(
                why: "has an unsupported URL scheme", remedy: Self.remedy)
        }
    }

    private init(_ origin: HTTPOrigin, _ layout: Layout, _ setting: String?) {
        self.origin = origin
        self.layout = layout
        settingOfRegdns = setting
    }

    /// - Parameter rest: The text after the scheme: `///run/consul.sock`, followed by `:/PREFIX` for Consul KV.
    private init(socket rest: Substring, hasKeys: Bool) throws(Problem) {
        let path = rest.hasPrefix("//") ? rest.dropFirst(2) : rest
        let parts = path.split(separator: ":", maxSplits: 1)
        guard let socket = parts.first, socket.hasPrefix("/"), parts.count == (hasKeys ? 2 : 1) else {
            throw Problem(
                why: "needs an absolute socket path" + (hasKeys ? " and a key prefix" : ""),
                remedy: "use the form " + (hasKeys ? "consulkv-unix:///run/consul.sock:/PREFIX" : Self.forms[2]))
        }
        self.init(
            HTTPOrigin(socket: String(socket)), hasKeys ? .consulKeys(folder: Self.trimmed(parts[1])) : .consul, nil)
    }

    /// Parses the `//HOST:PORT/PATH` after the scheme. `hasHost` is false if the host is omitted and defaults to
    /// 127.0.0.1.
    private static func parseLocation(
        _ rest: Substring, _ defaults: Defaults, isSecure: Bool = false
    ) throws(Problem) -> (origin: HTTPOrigin, path: String, hasHost: Bool) {
        let named = rest.hasPrefix("//") ? rest.dropFirst(2) : rest
        let authority = rest.hasPrefix("//") ? named.prefix { $0 != "/" } : named.prefix(0)
        let path = named[authority.endIndex...]
        let scheme = isSecure ? "https://" : "http://"
        // The default port is the registry's, not 80 or 443.
        let hasPort = authority.drop { $0 != "]" }.contains(":") || !authority.contains("]") && authority.contains(":")
        let host = authority.isEmpty ? "127.0.0.1" : authority
        guard path.isEmpty || path.hasPrefix("/"), !rest.contains(where: { "?#".contains($0) }),
            let url = HTTPURL(scheme + host + (hasPort ? "" : ":\(defaults.port)"))
        else { throw Problem(why: "is not a valid registry URL", remedy: remedy) }
        return (url.origin, trimmed(path), !authority.isEmpty)
    }

    /// Returns the same address with another server.
    func at(_ origin: HTTPOrigin) -> TargetAddress {
        var address = self
        address.origin = origin
        return address
    }

    /// Removes leading, trailing and repeated slashes.
    private static func trimmed(_ path: Substring) -> String { path.split(separator: "/").joined(separator: "/") }

    /// Returns the target for this address.
    ///
    /// - Parameters:
    ///   - tls: The TLS configuration, for an address that uses TLS.
    ///   - token: The access token, for Consul and regdns.
    package func target(tls: ClientTLS? = nil, token: String? = nil) -> any RegistryTarget {
        let field = { (name: String, start: String) in token.map { [(name: name, value: start + $0)] } ?? [] }
        switch layout {
        case .consul: return ConsulTarget(TargetServer(origin, tls: tls, credentials: field("X-Consul-Token", "")))
        case .consulKeys(let folder):
            return ConsulKeyTarget(
                TargetServer(origin, tls: tls, credentials: field("X-Consul-Token", "")), path: folder)
        case .etcd(let folder): return EtcdTarget(TargetServer(origin, tls: tls), path: folder)
        case .skyDNS(let domain): return EtcdTarget(TargetServer(origin, tls: tls), skyDNSDomain: domain)
        case .regdns:
            return RegdnsTarget(TargetServer(origin, tls: tls, credentials: field("Authorization", "Bearer ")))
        }
    }
}

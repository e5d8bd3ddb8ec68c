import FoundationEssentials
package import RESP
import RegistryStore
package import Settings
import TLS

/// The validated connection settings for `--store redis`.
package struct RedisServers: Sendable {
    package let topology: RESPConfiguration.Topology
    package let credentials: RESPConfiguration.Credentials?
    /// Nil if the Sentinels have no password of their own.
    let sentinelCredentials: RESPConfiguration.Credentials?
    package let database: Int
    /// Nil if the connection does not use TLS.
    package let tls: StoreTLS?

    package static let addressExample = "--store-address redis://10.0.0.1:6379"

    package init(_ values: SettingValues) throws(UserError) {
        let values = values.removing(Self.idle(values).map(\.name))
        let files = try CertificateFiles(
            values, authorities: StoreSettings.caBundle, certificate: StoreSettings.certificate,
            key: StoreSettings.key)
        let addresses = try Self.addresses(values, isSecure: files.first != nil)
        guard let first = addresses.first else {
            throw UserError(
                what: values.location(of: "store") + " redis", why: "the address of Redis is missing",
                remedy: "add \(Self.addressExample)")
        }
        guard addresses.allSatisfy({ $0.isSecure == first.isSecure && $0.isSentinel == first.isSentinel }) else {
            throw Self.error(values, "all addresses must use the same scheme")
        }
        if !first.isSecure, let file = files.first {
            throw UserError(
                what: "\(file.location) \(file.path)",
                why: "no store address uses rediss://, so TLS is off",
                remedy: "use rediss:// in --store-address, or remove this setting")
        }
        tls = first.isSecure ? try StoreTLS(files, protocols: []) : nil
        let servers = addresses.map(\.server)
        if first.isSentinel {
            guard let master = addresses.compactMap(\.master).first else {
                throw Self.error(values, "the Sentinel URL is missing the master name")
            }
            topology = .sentinels(servers, master: master)
        } else {
            topology = .servers(servers)
        }
        database = addresses.compactMap(\.database).first ?? 0
        credentials = try Self.credentials(values, addresses.compactMap(\.credentials).first)
        sentinelCredentials = try Self.sentinelCredentials(values, usesSentinel: first.isSentinel)
    }

    package var configuration: RedisStoreConfiguration {
        var server = RESPConfiguration(topology: topology, credentials: credentials)
        server.sentinelCredentials = sentinelCredentials
        server.database = database
        if let client = tls?.side { server.secure = { try client.secure($0, host: $1) } }
        return RedisStoreConfiguration(server: server) { endpoint in
            if case .parsed(let host, let port) = EndpointAddress(endpoint) { (host, port) } else { (.none, 0) }
        }
    }

    /// Returns the settings that come from SkyDNS's `ETCD_*` variables, which do not apply to Redis.
    package static func idle(_ values: SettingValues) -> [(name: String, why: String)] {
        StoreSettings.external.compactMap { setting in
            guard case .variable(let name)? = values.entry(setting.name)?.origin, name.hasPrefix("ETCD_") else {
                return nil
            }
            return (setting.name, "the store is redis")
        }
    }

    // MARK: Addresses

    /// A parsed URL: `redis://user:password@host:port/database` or `redis+sentinel://host:port/master/database`. The
    /// `rediss` schemes use TLS.
    private struct Address {
        let server: RESPConfiguration.Server
        let isSecure: Bool
        let isSentinel: Bool
        var master: String?
        var database: Int?
        var credentials: RESPConfiguration.Credentials?

        /// Returns nil if `text` is not a valid Redis URL.
        init?(_ text: String) {
            guard let parts = URLComponents(string: text), let scheme = parts.scheme?.lowercased(),
                ["redis", "rediss", "redis+sentinel", "rediss+sentinel"].contains(scheme), let host = parts.host,
                !host.isEmpty, parts.query == nil, parts.fragment == nil
            else { return nil }
            isSecure = scheme.hasPrefix("rediss")
            isSentinel = scheme.hasSuffix("sentinel")
            let port = parts.port ?? (isSentinel ? 26_379 : 6_379)
            guard (1...65_535).contains(port) else { return nil }
            let bare = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
            server = .init(host: bare, port: port)
            var path = parts.path.split(separator: "/").map(String.init)
            if isSentinel, !path.isEmpty { master = path.removeFirst() }
            if let number = path.popLast() {
                guard path.isEmpty, let number = Int(number), (0..<65_536).contains(number) else { return nil }
                database = number
            }
            if let password = parts.password {
                credentials = .init(user: parts.user.flatMap { $0.isEmpty ? nil : $0 }, password: password)
            } else if parts.user != nil {
                return nil
            }
        }
    }

    /// Parses `--store-address`. An address without a scheme inherits the previous one's, because Sentinels are written
    /// as one URL with commas.
    private static func addresses(_ values: SettingValues, isSecure: Bool) throws(UserError) -> [Address] {
        var scheme = isSecure ? "rediss" : "redis"
        var addresses: [Address] = []
        for text in values.list(StoreSettings.address) {
            if let mark = text.firstRange(of: "://") { scheme = String(text[..<mark.lowerBound]) }
            // The address may contain a password, so errors do not repeat it.
            guard let address = Address(text.contains("://") ? text : "\(scheme)://\(text)") else {
                throw error(values, "contains an invalid Redis URL")
            }
            addresses.append(address)
        }
        return addresses
    }

    private static func error(_ values: SettingValues, _ why: String) -> UserError {
        UserError(
            what: values.location(of: "store-address"), why: why,
            remedy: "use \(addressExample), or redis+sentinel://10.0.0.1:26379,10.0.0.2:26379/mymaster")
    }

    // MARK: Credentials

    private static func credentials(
        _ values: SettingValues, _ urlCredentials: RESPConfiguration.Credentials?
    ) throws(UserError) -> RESPConfiguration.Credentials? {
        let user = values.value(StoreSettings.user)
        guard urlCredentials == nil || values.value(StoreSettings.passwordFile) == nil else {
            throw UserError(
                what: values.location(of: "store-password-file"), why: "--store-address also contains a password",
                remedy: "remove one of the two passwords")
        }
        guard let password = try values.storePassword() else {
            guard let user else { return urlCredentials }
            throw UserError(
                what: values.location(of: "store-user") + " \(user)", why: "the user has no password",
                remedy: "add --store-password-file")
        }
        return .init(user: user, password: password)
    }

    private static func sentinelCredentials(
        _ values: SettingValues, usesSentinel: Bool
    ) throws(UserError) -> RESPConfiguration.Credentials? {
        guard let setting = StoreSettings.sentinel.first(where: { values.entry($0.name) != nil }) else { return nil }
        guard usesSentinel else {
            throw UserError(
                what: values.location(of: setting.name), why: "the store address does not name a Sentinel",
                remedy: "use --store-address redis+sentinel://HOST:26379/MASTER, or remove this setting")
        }
        guard let password = try values.storePassword(StoreSettings.sentinelPasswordFile) else {
            throw UserError(
                what: values.location(of: setting.name), why: "the Sentinel user has no password",
                remedy: "add --store-sentinel-password-file")
        }
        return .init(user: values.value(StoreSettings.sentinelUser), password: password)
    }
}

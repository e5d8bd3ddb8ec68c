import FoundationEssentials
package import Settings
import TLS

/// The validated connection settings for `--store etcd`.
package struct EtcdCluster: Sendable {
    package let endpoints: [EtcdStoreConfiguration.Endpoint]
    package let credentials: EtcdStoreConfiguration.Credentials?
    /// Nil if no address uses HTTPS.
    package let tls: StoreTLS?

    package static let addressExample = "--store-address http://10.0.0.1:2379,http://10.0.0.2:2379"

    package init(_ values: SettingValues) throws(UserError) {
        let values = values.removing(Self.idle(values).map(\.name))
        let files = try CertificateFiles(
            values, authorities: StoreSettings.caBundle, certificate: StoreSettings.certificate,
            key: StoreSettings.key)
        // As in etcdctl, configuring certificates implies TLS.
        let scheme = files.first == nil ? "http" : "https"
        var endpoints: [EtcdStoreConfiguration.Endpoint] = []
        for text in values.list(StoreSettings.address) {
            endpoints.append(try Self.endpoint(text.contains("://") ? text : "\(scheme)://\(text)", values))
        }
        guard !endpoints.isEmpty else {
            throw UserError(
                what: values.location(of: "store") + " etcd", why: "the address of the etcd cluster is missing",
                remedy: "add \(Self.addressExample)")
        }
        let tls = endpoints.contains(where: \.isSecure) ? try StoreTLS(files, protocols: ["h2"]) : nil
        if tls == nil, let file = files.first {
            throw UserError(
                what: "\(file.location) \(file.path)", why: "no store address uses https://, so TLS is off",
                remedy: "use https:// in --store-address, or remove this setting")
        }
        self.endpoints = endpoints
        self.tls = tls
        credentials = try Self.credentials(values)
    }

    /// Returns the store configuration that mirrors the keys under `prefix`.
    package func configuration(prefix: [UInt8]) -> EtcdStoreConfiguration {
        var configuration = EtcdStoreConfiguration(endpoints: endpoints, prefix: prefix, credentials: credentials)
        if let tls = tls?.side { configuration.secure = { try tls.secure($0, host: $1) } }
        return configuration
    }

    // MARK: SkyDNS and Amalgam8 variables

    /// Returns the settings from SkyDNS or Amalgam8 variables that have no effect, because a companion setting is
    /// missing or no address uses TLS.
    ///
    /// Those programs tolerate this, so the settings are ignored. With regdns's own flags, the same mistake is an
    /// error.
    package static func idle(_ values: SettingValues) -> [(name: String, why: String)] {
        func isSpare(_ setting: Setting<String>, without other: Setting<String>) -> Bool {
            values.isFromDropInVariable(setting.spec) && values.entry(other.spec.name) == nil
        }
        var idle: [(name: String, why: String)] = []
        for (setting, other, why) in [
            (StoreSettings.user, StoreSettings.passwordFile, "the user has no password"),
            (StoreSettings.passwordFile, StoreSettings.user, "the password has no user name"),
            (StoreSettings.certificate, StoreSettings.key, "the certificate has no private key"),
            (StoreSettings.key, StoreSettings.certificate, "the private key has no certificate"),
        ] where isSpare(setting, without: other) {
            idle.append((setting.spec.name, why))
        }
        let files = [StoreSettings.caBundle, StoreSettings.certificate, StoreSettings.key]
        // An address without a scheme uses HTTPS only if certificates come from regdns's own settings. The other
        // programs assume HTTP.
        let wantsTLS = files.contains { values.entry($0.spec.name) != nil && !values.isFromDropInVariable($0.spec) }
        let addresses = values.list(StoreSettings.address).map { $0.lowercased() }
        guard addresses.allSatisfy({ $0.hasPrefix("http://") || !wantsTLS && !$0.contains("://") }) else { return idle }
        for setting in files
        where values.isFromDropInVariable(setting.spec) && !idle.contains(where: { $0.name == setting.spec.name }) {
            idle.append((setting.spec.name, "no store address uses https://"))
        }
        return idle
    }

    // MARK: Parsing

    private static func endpoint(
        _ text: String, _ values: SettingValues
    ) throws(UserError) -> EtcdStoreConfiguration.Endpoint {
        // The address may contain a password, so errors do not repeat it.
        guard let parts = URLComponents(string: text), let host = parts.bareHost, parts.user == nil,
            (1...65_535).contains(parts.port ?? 2379), ["", "/"].contains(parts.path), parts.query == nil
        else {
            throw UserError(
                what: values.location(of: "store-address"), why: "contains an invalid etcd URL",
                remedy: "use \(addressExample), and put the user name in --store-user")
        }
        let scheme = parts.scheme?.lowercased()
        guard scheme == "http" || scheme == "https" else {
            throw UserError(
                what: values.location(of: "store-address"), why: "an etcd URL must start with http:// or https://",
                remedy: "use \(addressExample)")
        }
        return .init(host: host, port: parts.port ?? 2379, isSecure: scheme == "https")
    }

    private static func credentials(
        _ values: SettingValues
    ) throws(UserError) -> EtcdStoreConfiguration.Credentials? {
        let user = values.value(StoreSettings.user)
        guard let user else {
            guard values.value(StoreSettings.passwordFile) == nil else {
                throw UserError(
                    what: values.location(of: "store-password-file"), why: "the password has no user name",
                    remedy: "add --store-user")
            }
            return nil
        }
        guard let password = try values.storePassword() else {
            throw UserError(
                what: values.location(of: "store-user") + " \(user)", why: "the user has no password",
                remedy: "add --store-password-file")
        }
        return .init(user: user, password: password)
    }
}

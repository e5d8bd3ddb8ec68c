/// The settings of `--catalog-consul`.
enum ConsulCatalogSettings {
    static let flags = RegistryAddresses.Flags(
        "catalog-consul", product: "Consul",
        help: "Mirror the services of this Consul server. Further URLs are used for failover.")
    static let token = Setting(
        "catalog-consul-token-file", "FILE", .path,
        help: "File with a Consul ACL token that can read services and nodes.")

    static let all: [SettingSpec] = [flags.urls.spec] + others
    /// The settings that have no effect without a server URL.
    static let others = flags.others + [token.spec]
}

/// The validated settings of the Consul source.
struct ConsulCatalogConfiguration: Sendable {
    let addresses: RegistryAddresses
    /// The ACL token, or nil to send none.
    let token: String?

    /// Returns nil if no Consul server is configured.
    init?(_ values: SettingValues) throws(UserError) {
        let example = "http://consul.example:8500"
        guard let addresses = try RegistryAddresses(ConsulCatalogSettings.flags, values, example: example) else {
            return nil
        }
        self.addresses = addresses
        let remedy = "use a file that contains only the token"
        guard let file = SecretFile(ConsulCatalogSettings.token, values, remedy: remedy) else {
            token = nil
            return
        }
        let octets = try file.read()
        guard octets.allSatisfy({ 0x21...0x7e ~= $0 }) else {
            throw file.error("contains spaces or non-ASCII characters")
        }
        token = String(decoding: octets, as: UTF8.self)
    }
}

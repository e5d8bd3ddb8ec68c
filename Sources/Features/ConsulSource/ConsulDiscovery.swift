package import Discovery
import NIOHTTP1
package import Settings

/// Mirrors the instances of the Consul servers in `--catalog-consul`.
package struct ConsulDiscovery: DiscoverySource {
    static let flags = RegistryAddresses.Flags(
        "catalog-consul", product: "Consul",
        help: "Mirror the services of this Consul server. Further URLs are used for failover.")
    static let token = Setting(
        "catalog-consul-token-file", "FILE", .path,
        help: "File with a Consul ACL token that can read services and nodes.")
    package static let settings = [flags.urls.spec] + flags.others + [token.spec]

    private let addresses: RegistryAddresses
    /// The ACL token, or nil to send none.
    private let token: String?

    package init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError) {
        let example = "http://consul.example:8500"
        guard let addresses = try RegistryAddresses(Self.flags, values, example: example) else {
            return nil
        }
        self.addresses = addresses
        let remedy = "use a file that contains only the token"
        token = try SecretFile(Self.token, values, remedy: remedy)?.readToken()
    }

    package func makeSource(_ context: SourceContext) -> RunningSource {
        let servers = RegistryServers(
            addresses, headers: token.map { ["X-Consul-Token": $0] } ?? [:],
            maxConcurrentRequests: ConsulFeed.maxConcurrentRequests, logger: context.logger)
        return context.makeMirror(ConsulFeed(servers, clock: context.clock), name: "consul", addresses: addresses)
    }
}

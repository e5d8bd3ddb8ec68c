package import Settings

extension SourceContext {
    /// How long mirrored instances stay in the cluster after the last node that mirrors them stops.
    private static let mirrorLeaseMilliseconds: Int64 = 90_000

    /// Creates the source that mirrors the external registry at `addresses`. One node of a cluster writes for all.
    package func makeMirror(_ catalog: some SourceFeed, name: String, addresses: RegistryAddresses) -> RunningSource {
        let rules = SourceRules(
            source: name, node: node, scope: .shared(addresses.name), lease: Self.mirrorLeaseMilliseconds)
        var source = RunningSource(follower: makeFollower(catalog, rules), location: addresses.originsText)
        source.reload = { [logger] in addresses.tls?.reload(logger) }
        source.credentials = { addresses.tls?.credentials ?? [] }
        return source
    }
}

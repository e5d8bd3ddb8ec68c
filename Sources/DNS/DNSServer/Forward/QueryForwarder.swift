package import DNSWire
package import NIOCore

/// Resolves external names for the slow path. The `DNSForwarder` module implements it.
///
/// Worker threads never call a forwarder. They read its `sharedCache` directly.
package protocol QueryForwarder: AnyObject, Sendable {
    /// The lock-free cache in which the forwarder publishes responses for the worker threads.
    var sharedCache: ForwardCache { get }
    /// The addresses of the current upstream servers.
    var upstreamServers: [SocketAddress] { get }

    /// Returns the result if no upstream query is needed. Never waits.
    func cachedAnswer(_ request: ForwardRequest) -> ForwardOutcome?
    /// Returns where the result of `cachedAnswer` comes from, or nil if there is no such result.
    func origin(of request: ForwardRequest) -> ForwardOrigin?
    /// Answers from the cache or from the upstream servers.
    func forward(_ request: ForwardRequest) async -> ForwardOutcome
    /// Answers from the servers of a stub zone, without caching.
    func forward(_ request: ForwardRequest, to zone: StubZone) async -> ForwardOutcome
    /// Resolves an external target or CNAME for one of this server's own responses.
    func lookup(name: DomainName, type: RRType) async -> ForwardedRRset
}

extension QueryForwarder {
    /// Whether this is an address query for a name with fewer than `ndots` labels, which is probably local or mistyped.
    /// Other types are always forwarded, because validating resolvers need them even for the root.
    package func isTooShort(_ question: Question) -> Bool {
        sharedCache.isTooShort(labels: question.name.labelCount, question.type)
    }
}

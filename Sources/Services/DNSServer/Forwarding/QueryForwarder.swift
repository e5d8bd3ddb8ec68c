package import DNSClient
package import DNSWire

/// Resolves external names. The `DNSForwarder` module implements it.
///
/// Worker threads answer cache hits from `sharedCache` directly, and pass misses to `forward(_:to:completion:)`.
package protocol QueryForwarder: AnyObject, Sendable {
    /// The lock-free cache in which the forwarder publishes responses for the worker threads.
    var sharedCache: ForwardCache { get }
    /// The outbox for the UDP responses of completion handlers. The forwarder opens a batch around each run of them.
    var outbox: DatagramOutbox { get }
    /// The maximum number of distinct upstream queries in flight.
    var maxInFlight: Int { get }

    /// Returns the closest forward zone that contains `name`, if any, and the servers that its queries go to.
    func route(for name: OwnerName) -> ForwardRoute
    /// Whether none of the servers that a request would be sent to is healthy.
    func isDown(_ request: ForwardRequest, to zone: StubZone?) -> Bool
    /// Whether `query` was sent upstream to detect a loop, and has come back. It must not be forwarded again.
    func interceptLoopProbe(_ query: [UInt8], from client: IPAddress) -> Bool
    /// Notes that a client wanted recursion and is not allowed it. Never waits.
    func recordRefusal(of client: IPAddress)

    /// Returns the result if no upstream query is needed. Never waits.
    func cachedAnswer(_ request: ForwardRequest) -> ForwardOutcome?
    /// Returns the cached response, even a stale one, for a caller that stops waiting for `forward`. Never waits.
    func fallbackAnswer(_ request: ForwardRequest) -> ForwardOutcome?
    /// Returns where the result of `cachedAnswer` comes from, or nil if there is no such result.
    func origin(of request: ForwardRequest) -> ForwardOrigin?
    /// Answers from the cache or from the servers of the name's route. With a stub zone, it queries that zone's servers
    /// and caches nothing. Never waits for the network.
    ///
    /// - Parameter completion: Called exactly once, either before this method returns or later on the forwarding
    ///   thread. It must not block.
    func forward(
        _ request: ForwardRequest, to zone: StubZone?, completion: @escaping @Sendable (ForwardOutcome) -> Void)
    /// Like `forward`, but also returns the server that gave the response, even if the response is not cached.
    func trace(
        _ request: ForwardRequest, to zone: StubZone?
    ) async -> (outcome: ForwardOutcome, server: UpstreamAddress?)
}

/// Where the queries for a name are forwarded.
package struct ForwardRoute: Hashable, Sendable {
    /// The apex of the forward zone, or nil if the name goes to the default upstreams.
    package let zone: OwnerName?
    /// The servers in configuration order, without those that cause a forwarding loop.
    package let servers: [UpstreamAddress]

    package init(zone: OwnerName?, servers: [UpstreamAddress]) {
        self.zone = zone
        self.servers = servers
    }
}

extension QueryForwarder {
    /// Like `forward(_:to:completion:)` without a stub zone.
    package func forward(_ request: ForwardRequest, completion: @escaping @Sendable (ForwardOutcome) -> Void) {
        forward(request, to: nil, completion: completion)
    }

    /// Waits for the result of `forward(_:to:completion:)`. Cancellation is ignored.
    package func forward(_ request: ForwardRequest, to zone: StubZone? = nil) async -> ForwardOutcome {
        await trace(request, to: zone).outcome
    }

    /// Whether this is an address query for a name with fewer than `ndots` labels, which is probably local or mistyped.
    /// Other types are always forwarded, because validating resolvers need them even for the root. So are the names in
    /// a forward zone other than the root.
    package func isTooShort(_ question: Question) -> Bool {
        sharedCache.isTooShort(labels: question.name.labelCount, question.type)
            && route(for: question.name.folded).zone?.isRoot ?? true
    }
}

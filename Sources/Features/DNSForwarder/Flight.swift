import DNSServer
import NIOCore

/// An upstream query in flight: everything that the forwarding thread needs to run it.
final class Flight: Sendable {
    /// Queries with equal keys are coalesced.
    struct Key: Hashable, Sendable {
        let question: QuestionKey
        let zone: StubZone?
        /// Changes with the routes and with every flush, so that new queries don't get a response from before.
        let generation: Int
    }

    let key: Key
    /// The request of the first client.
    let request: ForwardRequest
    /// The servers in the order to try them.
    let servers: [UpstreamServer]
    let limits: UpstreamRound.Limits
    let ttlLimits: ForwardedAnswer.TTLLimits
    /// How long clients wait before they get a stale response. Nil if there is none to give.
    let staleTimeout: TimeAmount?

    init(
        key: Key, request: ForwardRequest, servers: [UpstreamServer], limits: UpstreamRound.Limits,
        ttlLimits: ForwardedAnswer.TTLLimits, staleTimeout: TimeAmount?
    ) {
        self.key = key
        self.request = request
        self.servers = servers
        self.limits = limits
        self.ttlLimits = ttlLimits
        self.staleTimeout = staleTimeout
    }
}

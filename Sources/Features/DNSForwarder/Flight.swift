import DNSServer
import NIOCore

/// An upstream query in flight: everything that the forwarding thread needs to run it.
final class Flight: Sendable {
    /// Queries with equal keys are coalesced.
    struct Key: Hashable, Sendable {
        let question: QuestionKey
        let zone: StubZone?
        /// Changes with the routes and with every flush, so that new queries don't get a response from before.
        /// Each probe has a negative one of its own, so that it is neither joined nor cached.
        let generation: Int
    }

    /// A query that tests one server, and that no client waits for.
    enum Probe: Sendable {
        /// A copy of a client's query.
        case copy
        /// A query for a name that the server cannot have cached.
        case randomName
    }

    let key: Key
    /// The request of the first client.
    let request: ForwardRequest
    let route: UpstreamRoute
    let grant: UpstreamSlots.Grant
    let order: UpstreamOrder
    let limits: UpstreamRound.Limits
    let ttlLimits: ForwardedAnswer.TTLLimits
    /// How long clients wait before they get a stale response. Nil if there is none to give.
    let staleTimeout: TimeAmount?
    /// Nil for a query whose response is used.
    let probe: Probe?

    init(
        key: Key, request: ForwardRequest, route: UpstreamRoute, grant: UpstreamSlots.Grant, order: UpstreamOrder,
        limits: UpstreamRound.Limits, ttlLimits: ForwardedAnswer.TTLLimits = .init(), staleTimeout: TimeAmount? = nil,
        probe: Probe? = nil
    ) {
        self.key = key
        self.request = request
        self.route = route
        self.grant = grant
        self.order = order
        self.limits = limits
        self.ttlLimits = ttlLimits
        self.staleTimeout = staleTimeout
        self.probe = probe
    }
}

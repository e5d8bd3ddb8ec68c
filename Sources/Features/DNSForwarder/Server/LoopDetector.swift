import DNSClient
import DNSServer
import DNSWire
import Logging
import Synchronization

/// Detects upstreams that forward queries back to this server.
///
/// An upstream with the symptoms of a loop gets a query for a random name, once for each zone that it serves. If this
/// server receives that query, the loop is logged and reported until a later probe no longer comes back.
final class LoopDetector: Sendable {
    /// An upstream in one of its roles.
    struct Route: Hashable, Sendable {
        let upstream: UpstreamAddress
        /// The forward zone, or the root for a default upstream.
        let zone: OwnerName
    }

    /// A route whose probe came back.
    struct Loop: Hashable, Sendable, CustomStringConvertible {
        let route: Route
        /// The IP address that the probe came back from.
        let client: String

        var description: String {
            let names = route.zone.isRoot ? "queries" : "queries for \(route.zone.textWithoutFinalDot)"
            let flag = route.zone.isRoot ? "--forward" : "--forward-zone"
            return "loop: upstream \(route.upstream) sends \(names) back to this server, from \(client); "
                + "remove it from \(flag), or stop it from forwarding them here"
        }
    }

    /// Sends a query and returns when the upstream has responded or the query has timed out.
    typealias Send = @Sendable (Question, UpstreamAddress) async -> Void

    private struct State {
        var symptoms = LoopSymptoms()
        var loops: [Loop] = []
        /// The number of checks to skip before each recently probed upstream is probed again.
        var pauses: [UpstreamAddress: Int] = [:]
        var probeCount = 0
    }

    /// The time between two calls of `check`.
    static let interval = Duration.seconds(3)
    /// How long a probe has to come back.
    static let probeTimeout = Duration.seconds(2)
    /// The number of checks from one probe of an upstream to the next.
    static let checksBetweenProbes = 10
    /// Limit the probes in flight. Further upstreams wait for a later check, and further zones are not probed.
    private static let maxUpstreamsPerCheck = 8
    private static let maxZonesPerUpstream = 16

    private let probes: LoopProbes
    private let logger: Logger
    private let send: Send
    private let state = Mutex(State())

    init(probes: LoopProbes, logger: Logger, send: @escaping Send) {
        self.probes = probes
        self.logger = logger
        self.send = send
    }

    var loops: [Loop] { state.withLock { $0.loops } }
    /// The number of probes sent so far.
    var probeCount: Int { state.withLock { $0.probeCount } }

    /// Makes the next check probe the known loops again, because the operator may have fixed them.
    func probeSoon() { state.withLock { $0.pauses = [:] } }

    /// Probes the suspects and the known loops that are due. Must not be called concurrently.
    ///
    /// - Parameter coalesced: The forwarder's count of coalesced queries.
    /// - Returns: The upstreams that must not be used.
    func check(_ statistics: [UpstreamStatistics], coalesced: Int) async -> Set<UpstreamAddress> {
        let routes = routesToProbe(statistics, coalesced: coalesced)
        let found = await withTaskGroup(of: Loop?.self) { group in
            for route in routes { group.addTask { await self.probe(route) } }
            return await group.reduce(into: [Loop]()) { if let loop = $1 { $0.append(loop) } }
        }
        let configured = Set(statistics.flatMap(Self.routes))
        let old = loops
        let current = (old.filter { configured.contains($0.route) && !routes.contains($0.route) } + found)
            .sorted { $0.description < $1.description }
        state.withLock { $0.loops = current }
        log(old: old, current: current)
        // A default upstream that loops only for a forward zone still resolves all other names.
        let excluded = statistics.filter { upstream in
            current.contains { $0.route.upstream == upstream.address && ($0.route.zone.isRoot || !upstream.isDefault) }
        }
        return Set(excluded.map(\.address))
    }

    private static func routes(of upstream: UpstreamStatistics) -> [Route] {
        ((upstream.isDefault ? [.root] : []) + upstream.zones).map { Route(upstream: upstream.address, zone: $0) }
    }

    private func routesToProbe(_ statistics: [UpstreamStatistics], coalesced: Int) -> [Route] {
        state.withLock { state in
            state.pauses = state.pauses.compactMapValues { $0 > 1 ? $0 - 1 : nil }
            let suspects = state.symptoms.suspects(statistics, coalesced: coalesced).map(\.address)
            let candidates = Set(suspects + state.loops.map(\.route.upstream)).subtracting(state.pauses.keys)
            let due = statistics.filter { candidates.contains($0.address) }.prefix(Self.maxUpstreamsPerCheck)
            for upstream in due { state.pauses[upstream.address] = Self.checksBetweenProbes }
            let routes = due.flatMap { Self.routes(of: $0).prefix(Self.maxZonesPerUpstream) }
            state.probeCount += routes.count
            return routes
        }
    }

    private func probe(_ route: Route) async -> Loop? {
        guard let name = LoopProbes.randomName(below: route.zone) else { return nil }
        probes.begin(name)
        await send(Question(name: name, type: .txt), route.upstream)
        return probes.end(name).map { Loop(route: route, client: $0) }
    }

    private func log(old: [Loop], current: [Loop]) {
        func metadata(_ loop: Loop) -> Logger.Metadata {
            ["server": "\(loop.route.upstream)", "zone": "\(loop.route.zone)", "client": "\(loop.client)"]
        }
        for loop in current where !old.contains(where: { $0.route == loop.route }) {
            logger.error("forwarding \(loop)", metadata: metadata(loop))
        }
        for loop in old where !current.contains(where: { $0.route == loop.route }) {
            logger.info("the forwarding loop has ended", metadata: metadata(loop))
        }
    }
}

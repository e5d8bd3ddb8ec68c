import Discovery
import HTTPClient
import NIOHTTP1
import RegistryStore
import Synchronization

/// A discovery source (a *catalog*) that mirrors the instances of an external Eureka server. Like a Eureka client, it
/// fetches the full list and then polls for deltas.
final class EurekaFeed: SharedSourceFeed {
    typealias SourceObject = RetainingList<RemoteEurekaInstance>.Element

    private struct State: Sendable {
        var list = RetainingList<RemoteEurekaInstance>()
        /// Whether Eureka has been unreachable since the last full listing.
        var hadOutage = false
    }

    private let servers: RegistryServers
    /// The polling interval.
    private let interval: Duration
    private let clock: RegistryClock
    private let state = Mutex(State())

    init(_ servers: RegistryServers, interval: Duration, clock: RegistryClock) {
        self.servers = servers
        self.interval = interval
        self.clock = clock
    }

    func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError) {
        try await servers.follow { server throws(SourceError) in
            do throws(SourceError) {
                // `hasChanges` means that the server supports deltas.
                var hasChanges = try await readAll(server, emit, isFirst: true)
                while true {
                    try await RegistryServers.pause(interval)
                    if hasChanges, try await readChanges(server, emit) { continue }
                    hasChanges = try await readAll(server, emit, isFirst: false)
                }
            } catch {
                if !Task.isCancelled { state.withLock { $0.hadOutage = true } }
                throw error
            }
        }
    }

    /// Fetches the full list and returns whether the server also supports deltas.
    private func readAll(
        _ server: RegistryServers.Server, _ emit: (SourceEvent<SourceObject>) -> Void, isFirst: Bool
    ) async throws(SourceError) -> Bool {
        let reply = try await server.get("/apps", ["Accept": ApplicationList.accept])
        guard reply.status == 200 else { throw server.listError(reply, "applications") }
        let all = try Self.parse(reply, server)
        let list = Dictionary(all.instances.map { ($0.name, $0) }) { _, last in last }
        let now = clock.monotonicMilliseconds()
        let isChanged = state.withLock { state in
            // A server with deltas reports deletions there, so an instance that is only missing from the full list may
            // have been lost in a restart. The same applies after an outage, or if the list is empty.
            let mayBeIncomplete = all.hasChanges || state.hadOutage || list.isEmpty
            state.hadOutage = false
            return state.list.take(list, mayBeIncomplete: mayBeIncomplete, now: now)
        }
        if isFirst, all.hasChanges { try await dropDeleted(server) }
        if isChanged || isFirst { emit(.all(state.withLock { $0.list.all })) }
        return all.hasChanges
    }

    /// Drops the missing instances that the delta reports as deleted, so that a node that takes over does not retain
    /// them until its next poll. The rest of the delta is ignored, because it may be older than the full list.
    private func dropDeleted(_ server: RegistryServers.Server) async throws(SourceError) {
        let missing = state.withLock { $0.list.missing }
        guard !missing.isEmpty, let delta = try await readDelta(server) else { return }
        state.withLock { state in
            for change in delta.instances where change.isGone && missing.contains(change.name) {
                _ = state.list.set(change.name, nil)
            }
        }
    }

    /// The recent changes; nil if the server does not provide them.
    private func readDelta(_ server: RegistryServers.Server) async throws(SourceError) -> ApplicationList? {
        let reply = try await server.get("/apps/delta", ["Accept": ApplicationList.accept])
        guard reply.status == 200 else { return nil }
        let delta = try Self.parse(reply, server)
        return delta.hasChanges ? delta : nil
    }

    /// Fetches and applies a delta. Returns whether the local list now matches the server's hash.
    private func readChanges(
        _ server: RegistryServers.Server, _ emit: (SourceEvent<SourceObject>) -> Void
    ) async throws(SourceError) -> Bool {
        guard let changes = try await readDelta(server) else { return false }
        let now = clock.monotonicMilliseconds()
        let (isChanged, matchesHash, sourceObjects) = state.withLock { state in
            var isChanged = state.list.drop(now: now)
            for change in changes.instances {
                isChanged = state.list.set(change.name, change.isGone ? nil : change) || isChanged
            }
            let matchesHash = ApplicationList.hash(of: state.list.listed) == changes.hash
            return (isChanged, matchesHash, state.list.all)
        }
        if isChanged { emit(.all(sourceObjects)) }
        return matchesHash
    }

    private static func parse(
        _ reply: HTTPReply, _ server: RegistryServers.Server
    ) throws(SourceError) -> ApplicationList {
        do throws(ApplicationList.ParseError) {
            return try ApplicationList(parsing: reply.body)
        } catch {
            throw server.sourceError(error.reason)
        }
    }

    /// Requests an application that does not exist, since Eureka's API has no cheaper request.
    func isReachable(within timeout: Duration) async -> Bool {
        await servers.responds(to: "/apps/REGDNS-PROBE", within: timeout)
    }

    func read(_ sourceObject: SourceObject) -> SourceReading {
        sourceObject.reading { instance in
            SourceReading(
                items: instance.registration.map { [SourceItem(registration: $0)] } ?? [],
                warnings: instance.problem.map { [$0] } ?? [])
        }
    }
}

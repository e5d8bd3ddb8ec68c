import Discovery
import HTTPClient
import RegistryStore
import Synchronization

/// A discovery source (a *catalog*) that mirrors the services of an external Consul cluster. It uses one blocking query
/// for the service names and one for each service.
final class ConsulFeed: SharedSourceFeed {
    typealias SourceObject = RetainingList<ConsulInstance>.Element

    fileprivate struct State: Sendable {
        var list = RetainingList<ConsulInstance>()
        /// Whether Consul has been unreachable since the last full listing.
        var hadOutage = false
    }

    /// The maximum number of concurrent service queries. Further services take turns. Consul allows 200 connections per
    /// client.
    static let maxConcurrentRequests = 100

    private let servers: RegistryServers
    private let clock: RegistryClock
    private let state = Mutex(State())

    init(_ servers: RegistryServers, clock: RegistryClock) {
        self.servers = servers
        self.clock = clock
    }

    func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError) {
        try await servers.follow { server throws(SourceError) in
            do throws(SourceError) {
                try await ConsulSession(server, maxConcurrentRequests: Self.maxConcurrentRequests) { changes in
                    let now = self.clock.monotonicMilliseconds()
                    let sourceObjects = self.state.withLock { $0.take(changes, now: now) }
                    if let sourceObjects { emit(.all(sourceObjects)) }
                }.run()
            } catch {
                if !Task.isCancelled { state.withLock { $0.hadOutage = true } }
                throw error
            }
        }
    }

    func isReachable(within timeout: Duration) async -> Bool {
        let isReachable = await servers.responds(to: "/v1/status/leader", within: timeout)
        if !isReachable { state.withLock { $0.hadOutage = true } }
        return isReachable
    }

    func read(_ sourceObject: SourceObject) -> SourceReading {
        sourceObject.reading { instance in SourceReading(items: instance.item.map { [$0] } ?? []) }
    }
}

extension ConsulFeed.State {
    /// Applies an update and returns all instances, or nil if nothing changed.
    fileprivate mutating func take(_ changes: ConsulSession.Update, now: Int64) -> [String: ConsulFeed.SourceObject]? {
        func byID(_ instances: some Sequence<ConsulInstance>) -> [String: ConsulInstance] {
            Dictionary(instances.map { ($0.id, $0) }) { _, last in last }
        }
        switch changes {
        case .all(let services):
            // After an outage, a missing instance may only have been lost in a server restart, so it is retained for a
            // while.
            _ = list.take(byID(services.values.joined()), mayBeIncomplete: hadOutage, now: now)
            hadOutage = false
            return list.all
        case .some(let services):
            var isChanged = list.drop(now: now)
            for (name, instances) in services {
                isChanged =
                    list.take(byID(instances), part: { $0.service == name }, mayBeIncomplete: false, now: now)
                    || isChanged
            }
            return isChanged ? list.all : nil
        }
    }
}

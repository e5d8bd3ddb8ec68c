import Catalogs
import HTTPClient
import RegistryStore
import Synchronization

/// The services of a Consul elsewhere as a source of registrations, by questions that are answered when something has
/// changed: one for the names of the services, and one for each service.
final class ConsulCatalog: SharedCatalogSource {
    typealias Thing = RememberedList<ConsulInstance>.Element

    fileprivate struct State: Sendable {
        var list = RememberedList<ConsulInstance>()
        /// Whether nobody could ask for a while.
        var isBroken = false
    }

    /// Services that are asked for at once; more take turns. Consul's own servers take 200 connections of one client.
    static let questionsMax = 100

    private let servers: RegistryServers
    private let clock: RegistryClock
    private let state = Mutex(State())

    init(_ servers: RegistryServers, clock: RegistryClock) {
        self.servers = servers
        self.clock = clock
    }

    func follow(_ tell: @escaping @Sendable (CatalogNews<Thing>) -> Void) async throws(CatalogFault) {
        try await servers.follow { server throws(CatalogFault) in
            do throws(CatalogFault) {
                try await ConsulSession(server, questionsMax: Self.questionsMax) { news in
                    let now = self.clock.monotonicMilliseconds()
                    let things = self.state.withLock { $0.take(news, now: now) }
                    if let things { tell(.all(things)) }
                }.run()
            } catch {
                if !Task.isCancelled { state.withLock { $0.isBroken = true } }
                throw error
            }
        }
    }

    func isReachable(within timeout: Duration) async -> Bool {
        let isReachable = await servers.responds(to: "/v1/status/leader", within: timeout)
        if !isReachable { state.withLock { $0.isBroken = true } }
        return isReachable
    }

    func read(_ thing: Thing) -> CatalogReading {
        thing.reading { instance in CatalogReading(items: instance.item.map { [$0] } ?? []) }
    }
}

extension ConsulCatalog.State {
    /// Returns all things, or nil when they are the same as before.
    fileprivate mutating func take(_ news: ConsulSession.News, now: Int64) -> [String: ConsulCatalog.Thing]? {
        func byID(_ instances: some Sequence<ConsulInstance>) -> [String: ConsulInstance] {
            Dictionary(instances.map { ($0.id, $0) }) { _, last in last }
        }
        switch news {
        case .all(let services):
            // What nobody saw go may only have been forgotten by a server that was started anew.
            _ = list.take(byID(services.values.joined()), isDoubtful: isBroken, now: now)
            isBroken = false
            return list.all
        case .some(let services):
            var isChanged = list.drop(now: now)
            for (name, instances) in services {
                isChanged =
                    list.take(byID(instances), part: { $0.service == name }, isDoubtful: false, now: now) || isChanged
            }
            return isChanged ? list.all : nil
        }
    }
}

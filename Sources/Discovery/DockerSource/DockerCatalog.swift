package import Catalogs
import HTTPClient
import NIOCore
import NIOPosix
package import RegistryStore
import Settings
import Synchronization

/// A source that registers the containers of a Docker engine.
package final class DockerCatalog: CatalogSource {
    package enum Thing: Sendable {
        case container(ContainerRules.Seen, complaints: [String] = [])
        /// A container that failed before this process saw it running. Its existing registry entries are retained.
        case failed(ContainerRules.Seen)
        /// A container that could not be inspected.
        case unreadable(id: String, why: String, before: ContainerRules.Seen?)
    }

    /// The tracked state of one container.
    private struct TrackedObject: Sendable {
        /// The container as last seen running, or nil if it never was.
        var seen: ContainerRules.Seen?
        /// The container's state after it failed.
        var failed: ContainerRules.Seen?
        /// When the failed container is dropped, in monotonic milliseconds. Nil if it has not failed or is retained
        /// forever.
        var end: Int64?
        /// The reason why the last inspection failed.
        var trouble: String?
    }

    private let choice: DockerSourceConfiguration
    private let engine: DockerClient
    private let clock: RegistryClock
    private let checks: ContainerChecks?
    /// Updates are reported while holding this lock, so that an older one cannot follow a newer one.
    private let known = Mutex<[String: TrackedObject]>([:])
    private let hostAddress: Mutex<String?>
    private let hasListed = Atomic<Bool>(false)

    /// The maximum number of concurrent inspect requests.
    private static let maxConcurrentRequests = 8

    /// - Parameter checks: Runs the containers' health checks, or nil if an external registry runs them.
    package init(_ choice: DockerSourceConfiguration, clock: RegistryClock, checks: ContainerChecks? = nil) {
        self.choice = choice
        self.clock = clock
        self.checks = checks
        engine = DockerClient(choice.origin, tls: choice.tls?.side)
        hostAddress = Mutex(choice.hostAddress)
    }

    // MARK: Watching containers

    private typealias Reporter = @Sendable (CatalogEvent<Thing>) -> Void

    package func follow(_ tell: @escaping @Sendable (CatalogEvent<Thing>) -> Void) async throws(CatalogError) {
        do {
            try await withThrowingTaskGroup { group in
                // Start one second in the past, because the engine responds shortly before it subscribes to events.
                let start = clock.unixMilliseconds() / 1000 - 1
                group.addTask {
                    try await self.engine.events(since: start) {
                        try await self.list()
                        self.known.withLock { known in
                            tell(
                                .all(
                                    Dictionary(
                                        uniqueKeysWithValues: known.compactMap { id, one in
                                            self.thing(id, one).map { (id, $0) }
                                        })))
                        }
                    } each: { id in
                        try await self.inspect(at: id)
                        self.tell(id, tell)
                    }
                }
                if choice.retainsFailed, choice.failedRetention != nil {
                    group.addTask { await self.expireFailedContainers(tell) }
                }
                if let checks {
                    group.addTask { await checks.run { self.tell($0, tell) } }
                }
                defer { group.cancelAll() }
                try await group.next()
            }
        } catch {
            throw error as? CatalogError ?? CatalogError("request to \(choice.origin) failed: \(error)")
        }
    }

    private func tell(_ id: String, _ tell: Reporter) {
        known.withLock { known in tell(.one(id, known[id].flatMap { thing(id, $0) })) }
    }

    private func thing(_ id: String, _ one: TrackedObject) -> Thing? {
        if let trouble = one.trouble { return .unreadable(id: id, why: trouble, before: one.seen) }
        guard var seen = one.seen else { return one.failed.map(Thing.failed) }
        guard let findings = checks?.findings(of: id) else { return .container(seen) }
        (seen.ill, seen.over) = (findings.ill, findings.over)
        return .container(seen, complaints: findings.complaints)
    }

    /// Lists and inspects all containers.
    private func list() async throws {
        if choice.hostAddress == nil, choice.containers.needsHostAddress {
            let address = await Self.resolve(choice.containers.hostName)
            hostAddress.withLock { $0 = address }
        }
        // Exited containers are needed too if failed ones stay registered.
        let listed = try await engine.running() + (choice.retainsFailed ? try await engine.ended() : [])
        var ids = Array(Set(listed).union(known.withLock { $0.keys })).sorted()[...]
        try await withThrowingTaskGroup(of: Void.self) { group in
            func ask() {
                guard let id = ids.popFirst() else { return }
                group.addTask { try await self.inspect(at: id) }
            }
            for _ in 0..<Self.maxConcurrentRequests { ask() }
            while try await group.next() != nil { ask() }
        }
        hasListed.store(true, ordering: .relaxed)
    }

    /// Inspects a container and updates its tracked state.
    private func inspect(at id: String) async throws(CatalogError) {
        switch try await engine.container(id, tags: choice.tags) {
        case .absent: forget(id)
        case .unreadable(let why): known.withLock { $0[id, default: TrackedObject()].trouble = why }
        case .found(let container):
            var owner: Container?
            if container.isRunning, let id = container.networkOwner,
                case .found(let found) = try await engine.container(id, tags: choice.tags)
            {
                owner = found
            }
            let seen = ContainerRules.Seen(container, hostAddress: hostAddress.withLock { $0 }, networkOwner: owner)
            guard container.isRunning else { return note(ended: seen, id) }
            let predatesStartup = !hasListed.load(ordering: .relaxed)
            checks?.take(choice.containers.read(seen).items, of: id, predatesStartup: predatesStartup)
            known.withLock { $0[id] = TrackedObject(seen: seen) }
        }
    }

    private func forget(_ id: String) {
        checks?.forget(id)
        known.withLock { $0[id] = nil }
    }

    /// Forgets an exited container, unless it failed and failed containers are configured to stay registered for a
    /// while.
    private func note(ended seen: ContainerRules.Seen, _ id: String) {
        let now = clock.monotonicMilliseconds()
        // The container may have failed long before this process started.
        let age = seen.container.endedAt.map { max(0, clock.unixMilliseconds() - $0) } ?? 0
        let end = choice.failedRetention.map { now + max(0, $0 - age) }
        guard choice.retainsFailed, seen.container.hasFailed, end ?? .max > now else { return forget(id) }
        known.withLock { known in
            known[id] = TrackedObject(seen: known[id]?.seen, failed: seen, end: known[id]?.end ?? end)
        }
    }

    /// Once a second, drops the failed containers that were not restarted in time.
    private func expireFailedContainers(_ tell: Reporter) async {
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let now = clock.monotonicMilliseconds()
            let over = known.withLock { $0.filter { $0.value.end ?? .max <= now }.map(\.key) }
            for id in over {
                forget(id)
                self.tell(id, tell)
            }
        }
    }

    /// Resolves the host's name to an IP address, or returns nil if it does not resolve.
    private static func resolve(_ name: String) async -> String? {
        // The thread pool also throws during shutdown, when the address is no longer needed.
        try? await NIOThreadPool.singleton.runIfActive {
            try SocketAddress.makeAddressResolvingHost(name, port: 0).ipAddress
        }
    }

    // MARK: Converting containers to instances

    package func read(_ thing: Thing) -> CatalogReading {
        switch thing {
        case .container(let seen, let complaints):
            var reading = choice.containers.read(seen)
            reading.complaints += complaints
            return reading
        case .failed(let seen): return CatalogReading(kept: choice.containers.ids(of: seen.container))
        case .unreadable(let id, let why, let before):
            // After a restart, the registry may still hold the container's instances. Leave them in place.
            return CatalogReading(
                items: before.map { choice.containers.read($0).items } ?? [],
                complaints: ["container \(id.prefix(12)): \(why)"], unknown: before == nil ? .default : nil)
        }
    }
}

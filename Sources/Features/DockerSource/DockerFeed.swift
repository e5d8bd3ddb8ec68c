import Basics
package import Discovery
import HTTPClient
import NIOCore
import NIOPosix
package import RegistryStore
import Settings
import Synchronization

/// A source that registers the containers of a Docker or Podman engine.
package final class DockerFeed: SourceFeed {
    package enum SourceObject: Sendable {
        case container(ContainerRules.Observation, warnings: [String] = [])
        /// A container that failed before this process saw it running. Its existing registry entries are retained.
        case failed(ContainerRules.Observation)
        /// A container that could not be inspected.
        case unreadable(id: String, why: String, before: ContainerRules.Observation?)
    }

    /// The tracked state of one container.
    private struct TrackedObject: Sendable {
        /// The container as last seen running, or nil if it never was.
        var seen: ContainerRules.Observation?
        /// The container's state after it failed.
        var failed: ContainerRules.Observation?
        /// When the failed container is dropped, in monotonic milliseconds. Nil if it has not failed or is retained
        /// forever.
        var end: Int64?
        /// The reason why the last inspection failed.
        var inspectError: String?
    }

    private let configuration: DockerSourceConfiguration
    private let engine: DockerClient
    private let clock: RegistryClock
    private let checks: ContainerChecks?
    /// Updates are reported while holding this lock, so that an older one cannot follow a newer one.
    private let known = Mutex<[String: TrackedObject]>([:])
    private let hostAddress: Mutex<String?>
    private let hasListed = Atomic<Bool>(false)
    /// Serializes listings, events and retries, so that an older inspect response cannot overwrite a newer one.
    private let updates = AsyncSemaphore(1)

    /// The maximum number of concurrent inspect requests.
    private static let maxConcurrentRequests = 8
    /// The first and the longest delay before a failed inspection is retried.
    private static let retryDelays = Duration.milliseconds(250)...Duration.seconds(5)
    /// The longest chain of containers that share each other's network stack.
    private static let maxNetworkOwners = 8

    /// - Parameter checks: Runs the containers' health checks, or nil if an external registry runs them.
    package init(_ configuration: DockerSourceConfiguration, clock: RegistryClock, checks: ContainerChecks? = nil) {
        self.configuration = configuration
        self.clock = clock
        self.checks = checks
        engine = DockerClient(configuration.origin, tls: configuration.tls?.side)
        hostAddress = Mutex(configuration.hostAddress)
    }

    // MARK: Watching containers

    private typealias Reporter = @Sendable (SourceEvent<SourceObject>) -> Void

    package func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError) {
        do {
            try await withThrowingTaskGroup { group in
                // Start one second in the past, because the engine responds shortly before it subscribes to events.
                let start = clock.unixMilliseconds() / 1000 - 1
                let (updated, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
                group.addTask {
                    try await self.engine.events(since: start) {
                        try await self.updates.take { try await self.list() }
                        self.emitAll(emit)
                        signal.yield()
                    } each: { id in
                        try await self.refresh(id, emit)
                        signal.yield()
                    }
                }
                group.addTask {
                    for await _ in updated { try await self.retryFailedInspections(emit) }
                }
                if configuration.retainsFailed, configuration.failedRetention != nil {
                    group.addTask { await self.expireFailedContainers(emit) }
                }
                if let checks {
                    group.addTask { await checks.run { self.emit($0, emit) } }
                }
                defer { group.cancelAll() }
                try await group.next()
            }
        } catch {
            throw error as? SourceError ?? SourceError("request to \(configuration.origin) failed: \(error)")
        }
    }

    /// Inspects and reports a container, and the containers that share its network stack.
    private func refresh(_ id: String, _ emit: Reporter) async throws(SourceError) {
        try await updates.take { () async throws(SourceError) in
            let before = known.withLock { $0[id]?.seen?.container.network }
            try await inspect(at: id)
            self.emit(id, emit)
            let dependents = known.withLock { known in
                known[id]?.seen?.container.network == before
                    ? [] : known.filter { $0.value.seen?.networkOwner?.id == id }.map(\.key)
            }
            for dependent in dependents {
                try await inspect(at: dependent)
                self.emit(dependent, emit)
            }
        }
    }

    /// Retries with backoff until every container could be inspected. No further event may follow a failure: Podman,
    /// for example, responds with status 500 while it removes a container.
    private func retryFailedInspections(_ emit: Reporter) async throws {
        var delay = Self.retryDelays.lowerBound
        while !unreadableIDs.isEmpty {
            try await Task.sleep(for: delay)
            for id in unreadableIDs { try await refresh(id, emit) }
            delay = min(delay * 2, Self.retryDelays.upperBound)
        }
    }

    private var unreadableIDs: [String] { known.withLock { $0.filter { $0.value.inspectError != nil }.map(\.key) } }

    private func emitAll(_ emit: Reporter) {
        known.withLock { known in
            let objects = known.compactMap { id, tracked in sourceObject(id, tracked).map { (id, $0) } }
            emit(.all(Dictionary(uniqueKeysWithValues: objects)))
        }
    }

    private func emit(_ id: String, _ emit: Reporter) {
        known.withLock { known in emit(.one(id, known[id].flatMap { sourceObject(id, $0) })) }
    }

    private func sourceObject(_ id: String, _ one: TrackedObject) -> SourceObject? {
        var seen = one.seen
        if let checks { seen?.checks = checks.results(of: id) } else { seen?.areChecksExternal = true }
        if let inspectError = one.inspectError { return .unreadable(id: id, why: inspectError, before: seen) }
        return seen.map { .container($0, warnings: $0.checks.warnings) } ?? one.failed.map(SourceObject.failed)
    }

    /// Lists and inspects all containers.
    private func list() async throws {
        // With `-internal`, most hosts never need their own address, so it is first resolved on demand.
        if !configuration.containers.isInternal || hostAddress.withLock({ $0 != nil }) { await resolveHostAddress() }
        // Exited containers are needed too if failed ones stay registered.
        let listed = try await engine.running() + (configuration.retainsFailed ? try await engine.ended() : [])
        var ids = Array(Set(listed).union(known.withLock { $0.keys })).sorted()[...]
        try await withThrowingTaskGroup(of: Void.self) { group in
            func inspectNext() {
                guard let id = ids.popFirst() else { return }
                group.addTask { try await self.inspect(at: id) }
            }
            for _ in 0..<Self.maxConcurrentRequests { inspectNext() }
            while try await group.next() != nil { inspectNext() }
        }
        hasListed.store(true, ordering: .relaxed)
    }

    /// Inspects a container and updates its tracked state.
    private func inspect(at id: String) async throws(SourceError) {
        switch try await engine.container(id, tags: configuration.tags) {
        case .absent: forget(id)
        case .unreadable(let why): markUnreadable(id, why)
        case .found(let container):
            var owner: Container?
            switch container.isRunning ? try await networkOwner(of: container) : .absent {
            case .found(let found): owner = found
            case .unreadable(let why): return markUnreadable(id, "its network belongs to another container: \(why)")
            case .absent: break
            }
            if configuration.containers.isInternal, container.isRunning, (owner ?? container).network.addresses.isEmpty,
                hostAddress.withLock({ $0 == nil })
            {
                await resolveHostAddress()
            }
            let seen = ContainerRules.Observation(
                container, hostAddress: hostAddress.withLock { $0 }, networkOwner: owner)
            guard container.isRunning else { return note(ended: seen, id) }
            // After a quick restart, no pass of the previous run may put a starting container in DNS.
            let lastStart: String? = known.withLock { $0[id]?.seen?.container.startedAt }
            if container.health == "starting", lastStart != container.startedAt { checks?.forget(id) }
            let predatesStartup = !hasListed.load(ordering: .relaxed)
            checks?.setChecks(
                from: configuration.containers.checkedItems(seen), of: id, predatesStartup: predatesStartup)
            known.withLock { $0[id] = TrackedObject(seen: seen) }
        }
    }

    /// Inspects the container that owns the network stack of `container`. It is absent if the stack is not shared.
    private func networkOwner(of container: Container) async throws(SourceError) -> DockerClient.Inspection {
        var (result, next) = (DockerClient.Inspection.absent, container.network.owner)
        for _ in 0..<Self.maxNetworkOwners {
            guard let id = next else { break }
            result = try await engine.container(id, tags: .none)
            guard case .found(let owner) = result else { break }
            next = owner.network.owner
        }
        return result
    }

    private func markUnreadable(_ id: String, _ why: String) {
        known.withLock { $0[id, default: TrackedObject()].inspectError = why }
    }

    private func forget(_ id: String) {
        checks?.forget(id)
        known.withLock { $0[id] = nil }
    }

    /// Forgets an exited container, unless it failed and failed containers are configured to stay registered for a
    /// while.
    private func note(ended seen: ContainerRules.Observation, _ id: String) {
        let now = clock.monotonicMilliseconds()
        // The container may have failed long before this process started.
        let age = seen.container.endedAt.map { max(0, clock.unixMilliseconds() - $0) } ?? 0
        let end = configuration.failedRetention.map { now + max(0, $0 - age) }
        guard configuration.retainsFailed, seen.container.hasFailed, end ?? .max > now else { return forget(id) }
        known.withLock { known in
            known[id] = TrackedObject(seen: known[id]?.seen, failed: seen, end: known[id]?.end ?? end)
        }
    }

    /// Once a second, drops the failed containers that were not restarted in time.
    private func expireFailedContainers(_ emit: Reporter) async {
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let now = clock.monotonicMilliseconds()
            let deregistered = known.withLock { $0.filter { $0.value.end ?? .max <= now }.map(\.key) }
            for id in deregistered {
                forget(id)
                self.emit(id, emit)
            }
        }
    }

    /// Resolves the host's name, unless the settings provide its address. `hostAddress` is nil if that fails.
    private func resolveHostAddress() async {
        guard configuration.hostAddress == nil, configuration.containers.address == nil else { return }
        // The thread pool also throws during shutdown, when the address is no longer needed.
        let address = try? await NIOThreadPool.singleton.runIfActive { [name = configuration.containers.hostName] in
            try SocketAddress.makeAddressResolvingHost(name, port: 0).ipAddress
        }
        hostAddress.withLock { $0 = address }
    }

    // MARK: Converting containers to instances

    package func read(_ sourceObject: SourceObject) -> SourceReading {
        switch sourceObject {
        case .container(let seen, let warnings):
            var reading = configuration.containers.read(seen)
            reading.warnings += warnings
            return reading
        case .failed(let seen): return SourceReading(retainedIDs: configuration.containers.ids(of: seen.container))
        case .unreadable(let id, let why, let before):
            // After a restart, the registry may still hold the container's instances. Leave them in place.
            return SourceReading(
                items: before.map { configuration.containers.read($0).items } ?? [],
                warnings: ["container \(id.prefix(12)): \(why)"], unknown: before == nil ? .default : nil)
        }
    }
}

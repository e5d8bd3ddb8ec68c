import Discovery
import RegistryStore
import Synchronization

/// A discovery source (a *catalog*) that mirrors the services of a Kubernetes cluster.
///
/// Each resource is listed once and then watched from the list's resource version. Interrupted watches resume where
/// they stopped. A resource is listed again when its version has expired, or when `SourceFollower` requests a new
/// list.
final class KubernetesFeed: SharedSourceFeed {
    typealias SourceObject = SourceReading
    /// Called when a service appears in the cluster or disappears from it, whether or not it has ready addresses.
    typealias ServiceObserver = @Sendable (ObjectName, _ exists: Bool) -> Void

    private struct State: Sendable {
        var cache: KubernetesCache
        var resources: [KubernetesResource] = []
        /// The last resource version seen for each resource.
        var versions: [KubernetesResource: String] = [:]
        /// The resources that must be listed or resumed before a full listing can be reported.
        var pending: Set<KubernetesResource> = []
        /// The resources that cannot be read, with the reason.
        var unreadable: [KubernetesResource: String] = [:]
        /// Whether to discard the cached state and list everything again.
        var needsRelist = true
    }

    private let configuration: KubernetesConfiguration
    private let clock: RegistryClock
    private let state: Mutex<State>
    private let onService: ServiceObserver
    /// The services that were reported to `onService` as existing. Unlike `state`, this outlives a new list.
    private let reportedServices = Mutex<Set<ObjectName>>([])
    /// The client of the latest call of `follow`.
    private let currentClient = Mutex<KubernetesClient?>(nil)
    /// When the latest page of a list arrived, in monotonic milliseconds.
    private let lastPageAt = Mutex<Int64?>(nil)

    init(_ configuration: KubernetesConfiguration, clock: RegistryClock, onService: @escaping ServiceObserver) {
        self.configuration = configuration
        self.onService = onService
        self.clock = clock
        state = Mutex(State(cache: KubernetesCache(configuration.rules)))
    }

    func read(_ sourceObject: SourceReading) -> SourceReading { sourceObject }

    func isReachable(within timeout: Duration) async -> Bool {
        await currentClient.withLock { $0 }?.isReachable(within: timeout) ?? false
    }

    func discardCache() { state.withLock { $0.needsRelist = true } }

    var lastListProgress: Int64? { lastPageAt.withLock { $0 } }

    // MARK: Watching the cluster

    func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError) {
        let client = try KubernetesClient(configuration.access)
        currentClient.withLock { $0 = client }
        do {
            try await prepare(client)
            try await withThrowingTaskGroup { group in
                for resource in state.withLock({ $0.resources }) {
                    group.addTask { try await self.follow(resource, client, emit) }
                }
                // Unlike `waitForAll`, this throws the first error immediately, which cancels the other watches.
                while try await group.next() != nil {}
            }
        } catch {
            // The follower, which runs this source and stores its instances, cancels this task to get a fresh list.
            if Task.isCancelled { state.withLock { $0.needsRelist = true } }
            throw client.sourceError(error, nil)
        }
    }

    /// Determines which resources to watch, unless the previous ones can be resumed.
    private func prepare(_ client: KubernetesClient) async throws {
        guard state.withLock({ $0.needsRelist }) else { return state.withLock { $0.pending = Set($0.resources) } }
        let namespaces = configuration.namespaces.isEmpty ? [nil] : configuration.namespaces.map(Optional.some)
        var resources: [KubernetesResource] = namespaces.flatMap {
            [.endpoints(in: $0), .services(in: $0, isOptional: true), .podMetadata(in: $0)]
        }
        if let version = try await client.sliceVersions().first {
            let slices = resources.map {
                $0.kind == .endpoints ? .endpointSlices(in: $0.namespace, version: version) : $0
            }
            // An RBAC role written for an older Kubernetes version may allow Endpoints but not EndpointSlices.
            var usesSlices = try await client.mayList(slices[0])
            if !usesSlices { usesSlices = try await !client.mayList(resources[0]) }
            if usesSlices { resources = slices }
        }
        state.withLock { state in
            state = State(cache: KubernetesCache(configuration.rules), resources: resources, needsRelist: false)
            state.pending = Set(resources)
        }
    }

    /// Lists and watches one resource until an error occurs or the task is cancelled.
    private func follow(
        _ resource: KubernetesResource, _ client: KubernetesClient,
        _ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void
    ) async throws {
        var version = state.withLock { $0.versions[resource] }
        defer { state.withLock { $0.versions[resource] = version } }
        do {
            let decode = configuration.rules.decoder(resource.kind)
            try await client.listAndWatch(resource, version: &version, clock: clock, decode: decode) {
                take($0, of: resource, emit)
            }
        } catch let statusError as KubernetesClient.StatusError {
            let (isList, sourceError) = (version == nil, client.sourceError(statusError, resource))
            if isList, [403, 404].contains(statusError.status), resource.isOptional {
                state.withLock {
                    $0.unreadable[resource] = "\(sourceError.reason); continuing without \(resource.plural)"
                }
                return markLoaded(resource, emit)
            }
            // A missing resource may have moved to another API version. A watch can resume only if the server was busy.
            if isList ? statusError.status == 404 : !statusError.isBusy { state.withLock { $0.needsRelist = true } }
            throw sourceError
        }
    }

    // MARK: Reporting

    /// Marks `resource` as loaded or unavailable. Reports the full listing once no other resource is pending.
    private func markLoaded(_ resource: KubernetesResource, _ emit: (SourceEvent<SourceObject>) -> Void) {
        // Report while holding the lock, so that a change cannot overtake the listing that it applies to.
        state.withLock { state in
            guard state.pending.remove(resource) != nil, state.pending.isEmpty else { return }
            report(state.cache.services.union(reportedServices.withLock { $0 }), in: state.cache)
            var sourceObjects = state.cache.readAll()
            if !state.unreadable.isEmpty {
                sourceObjects["access"] = SourceReading(warnings: state.unreadable.values.sorted())
            }
            emit(.all(sourceObjects))
        }
    }

    /// Reports those of the given services that have appeared or disappeared.
    private func report(_ services: Set<ObjectName>, in cache: KubernetesCache) {
        reportedServices.withLock { reported in
            for service in services {
                let exists = cache.contains(service: service)
                let isChanged = exists ? reported.insert(service).inserted : reported.remove(service) != nil
                if isChanged { onService(service, exists) }
            }
        }
    }

    private func take(
        _ update: KubernetesUpdate<KubernetesCache.Object>, of resource: KubernetesResource,
        _ emit: (SourceEvent<SourceObject>) -> Void
    ) {
        switch update {
        case .listProgress: lastPageAt.withLock { $0 = clock.monotonicMilliseconds() }
        case .listed(let objects):
            state.withLock { state in
                state.cache.replace(resource.kind, in: resource.namespace, by: objects)
                state.unreadable[resource] = nil
                state.pending.insert(resource)
            }
            markLoaded(resource, emit)
        case .watching: markLoaded(resource, emit)
        case .changed(let object): take(object, resource.kind, isGone: false, emit)
        case .deleted(let object): take(object, resource.kind, isGone: true, emit)
        }
    }

    /// Applies a change to the cache, and reports the affected services unless a full listing is pending.
    private func take(
        _ object: KubernetesCache.Object, _ kind: KubernetesCache.Kind, isGone: Bool,
        _ emit: (SourceEvent<SourceObject>) -> Void
    ) {
        state.withLock { state in
            let services = state.cache.take(kind, object, isGone: isGone)
            guard state.pending.isEmpty else { return }
            report(services, in: state.cache)
            for (id, reading) in state.cache.readChanges(services) { emit(.one(id, reading)) }
        }
    }
}

import Catalogs
import RegistryStore
import Synchronization

/// A discovery source (a *catalog*) that mirrors the services of a Kubernetes cluster.
///
/// Each resource is listed once and then watched from the list's resource version. Interrupted watches resume where
/// they stopped. A resource is listed again when its version has expired, or when `CatalogFollower` requests a new
/// list.
final class KubernetesCatalog: SharedCatalogSource {
    typealias SourceObject = CatalogReading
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

    /// A watch that ends within this many milliseconds without any event counts as a failure.
    private static let shortestWatch: Int64 = 1_000
    /// The range of watch timeouts in seconds. They are random so that the watches do not all end together.
    private static let watchSeconds = 300...600
    /// The maximum number of attempts at a list whose continue token expires before the last page.
    private static let maxListAttempts = 5

    init(_ configuration: KubernetesConfiguration, clock: RegistryClock, onService: @escaping ServiceObserver) {
        self.configuration = configuration
        self.onService = onService
        self.clock = clock
        state = Mutex(State(cache: KubernetesCache(configuration.rules)))
    }

    func read(_ sourceObject: CatalogReading) -> CatalogReading { sourceObject }

    func isReachable(within timeout: Duration) async -> Bool {
        await currentClient.withLock { $0 }?.isReachable(within: timeout) ?? false
    }

    func discardCache() { state.withLock { $0.needsRelist = true } }

    var lastListProgress: Int64? { lastPageAt.withLock { $0 } }

    // MARK: Watching the cluster

    func follow(_ emit: @escaping @Sendable (CatalogEvent<SourceObject>) -> Void) async throws(CatalogError) {
        let client = try KubernetesClient(configuration.access, configuration.rules)
        currentClient.withLock { $0 = client }
        do {
            try await prepare(client)
            try await withThrowingTaskGroup { group in
                for resource in state.withLock({ $0.resources }) {
                    group.addTask { try await self.follow(resource, client, emit) }
                }
                try await group.waitForAll()
            }
        } catch {
            // The follower, which runs this source and stores its instances, cancels this task to get a fresh list.
            if Task.isCancelled { state.withLock { $0.needsRelist = true } }
            if let statusError = error as? KubernetesClient.StatusError { throw client.sourceError(statusError, nil) }
            throw error as? CatalogError
                ?? CatalogError("request to \(configuration.access.description) failed: \(error)")
        }
    }

    /// Determines which resources to watch, unless the previous ones can be resumed.
    private func prepare(_ client: KubernetesClient) async throws {
        guard state.withLock({ $0.needsRelist }) else { return state.withLock { $0.pending = Set($0.resources) } }
        let namespaces = configuration.namespaces.isEmpty ? [nil] : configuration.namespaces.map(Optional.some)
        var resources = namespaces.flatMap { namespace in
            [("endpoints", KubernetesCache.Kind.endpoints), ("services", .services), ("pods", .pods)].map {
                KubernetesResource(kind: $1, group: "/api/v1", plural: $0, namespace: namespace)
            }
        }
        if let version = try await client.sliceVersions().first {
            let slices = resources.map { resource in
                guard resource.kind == .endpoints else { return resource }
                return KubernetesResource(
                    kind: .endpoints, group: "\(KubernetesResource.slicesGroup)/\(version)", plural: "endpointslices",
                    namespace: resource.namespace)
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
        _ emit: @escaping @Sendable (CatalogEvent<SourceObject>) -> Void
    ) async throws {
        while !Task.isCancelled {
            var isFresh = false
            if state.withLock({ $0.versions[resource] }) == nil {
                guard try await list(resource, client, emit) else { return }
                isFresh = true
            }
            let start = clock.monotonicMilliseconds()
            let version = state.withLock { $0.versions[resource] } ?? ""
            var hasEvents = false
            let end: KubernetesClient.WatchEnd
            do {
                end = try await client.watch(
                    resource, after: version, seconds: Int.random(in: Self.watchSeconds)
                ) {
                    markLoaded(resource, emit)
                } take: { event in
                    hasEvents = true
                    try take(event, of: resource, client, emit)
                }
            } catch let statusError as KubernetesClient.StatusError {
                // Unless the server is only busy, it cannot resume from this version.
                if ![429, 503].contains(statusError.status) { state.withLock { $0.needsRelist = true } }
                throw client.sourceError(statusError, resource)
            }
            let isShort = clock.monotonicMilliseconds() - start < Self.shortestWatch && !hasEvents
            switch end {
            case .expired where isFresh && isShort:
                throw CatalogError(
                    "\(configuration.access.description) expired a new list of \(resource.plural) immediately")
            case .expired: state.withLock { $0.versions[resource] = nil }
            case .closed where isShort && !Task.isCancelled:
                throw CatalogError(
                    "\(configuration.access.description) closed the watch of \(resource.plural) immediately")
            case .closed: continue
            }
        }
    }

    /// Lists one resource. Returns false if the resource is optional and is forbidden or missing.
    private func list(
        _ resource: KubernetesResource, _ client: KubernetesClient,
        _ emit: @escaping @Sendable (CatalogEvent<SourceObject>) -> Void
    ) async throws -> Bool {
        var attempts = 0
        while true {
            do {
                let (objects, version) = try await client.list(resource) {
                    lastPageAt.withLock { $0 = clock.monotonicMilliseconds() }
                }
                state.withLock { state in
                    state.cache.replace(resource.kind, in: resource.namespace, by: objects)
                    state.versions[resource] = version
                    state.unreadable[resource] = nil
                    state.pending.insert(resource)
                }
                markLoaded(resource, emit)
                return true
            } catch let statusError as KubernetesClient.StatusError {
                attempts += 1
                // The continue token expired, so restart the list.
                if statusError.status == 410, attempts < Self.maxListAttempts { continue }
                let sourceError = client.sourceError(statusError, resource)
                guard [403, 404].contains(statusError.status), resource.kind != .endpoints else {
                    // The resource may have moved to another API version.
                    if statusError.status == 404 { state.withLock { $0.needsRelist = true } }
                    throw sourceError
                }
                state.withLock {
                    $0.unreadable[resource] = "\(sourceError.reason); continuing without \(resource.plural)"
                }
                markLoaded(resource, emit)
                return false
            }
        }
    }

    // MARK: Reporting

    /// Marks `resource` as loaded or unavailable. Reports the full listing once no other resource is pending.
    private func markLoaded(_ resource: KubernetesResource, _ emit: (CatalogEvent<SourceObject>) -> Void) {
        // Report while holding the lock, so that a change cannot overtake the listing that it applies to.
        state.withLock { state in
            guard state.pending.remove(resource) != nil, state.pending.isEmpty else { return }
            report(state.cache.services.union(reportedServices.withLock { $0 }), in: state.cache)
            var sourceObjects = state.cache.readAll()
            if !state.unreadable.isEmpty {
                sourceObjects["access"] = CatalogReading(warnings: state.unreadable.values.sorted())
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

    /// Applies a watch event to the cache, and reports the affected services unless a full listing is pending.
    private func take(
        _ event: KubernetesWatchEvent, of resource: KubernetesResource, _ client: KubernetesClient,
        _ emit: (CatalogEvent<SourceObject>) -> Void
    ) throws {
        func take(_ object: KubernetesCache.Object, _ version: String, isGone: Bool) {
            state.withLock { state in
                if !version.isEmpty { state.versions[resource] = version }
                let services = state.cache.take(resource.kind, object, isGone: isGone)
                guard state.pending.isEmpty else { return }
                report(services, in: state.cache)
                for (id, reading) in state.cache.readChanges(services) { emit(.one(id, reading)) }
            }
        }
        switch event {
        case .changed(let object, let version): take(object, version, isGone: false)
        case .deleted(let object, let version): take(object, version, isGone: true)
        case .bookmark(let version): if !version.isEmpty { state.withLock { $0.versions[resource] = version } }
        case .failure(let code, let message):
            throw KubernetesClient.StatusError(status: code, message: message, retryAfter: 0)
        case .expired: throw KubernetesClient.StatusError(status: 410, message: "", retryAfter: 0)
        }
    }
}

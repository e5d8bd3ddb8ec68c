import DNSServer
import DNSWire
import Logging
import Synchronization

/// Applies the results of lists and watches to the cluster's records, and tracks the state of each resource. It does no
/// I/O.
final class ClusterMirror: Sendable {
    struct State: Sendable {
        /// The resources that have never been listed.
        var unlisted: Set<KubernetesResource>
        /// The latest error of each resource that is not being watched.
        var failures: [KubernetesResource: String] = [:]
        var failureCount = 0
        var eventCount = 0
    }

    let domain: ProvidedDomain
    let records: ClusterRecords
    /// The resources that the records are built from.
    let resources: [KubernetesResource]
    private let logger: Logger
    private let currentState: Mutex<State>

    /// The number of listed objects that are applied per acquisition of the lock, which DNS threads also take.
    private static let objectsPerLock = 64

    init(_ configuration: KubernetesDNSConfiguration, logger: Logger) {
        let namespaces = configuration.namespaces
        let scopes = namespaces.isEmpty ? [nil] : namespaces.map(Optional.some)
        resources =
            scopes.flatMap { [.services(in: $0), .endpointSlices(in: $0)] } + (namespaces.isEmpty ? [.namespaces] : [])
        records = ClusterRecords(domain: configuration.domain)
        domain = ProvidedDomain(
            configuration.domain, summary: "Kubernetes cluster DNS", source: .kubernetes, ttl: configuration.ttl,
            provider: records)
        self.logger = logger
        currentState = Mutex(State(unlisted: Set(resources)))
        if !namespaces.isEmpty { update { $0.setNamespaces(Set(namespaces)) } }
    }

    var state: State { currentState.withLock { $0 } }

    // MARK: Objects

    func apply(_ change: KubernetesUpdate<ClusterService>, of resource: KubernetesResource) {
        apply(change, of: resource, name: \.name, storedNames: \.serviceNames) { $0.setService($1, named: $2) }
    }

    func apply(_ change: KubernetesUpdate<EndpointSlice>, of resource: KubernetesResource) {
        apply(change, of: resource, name: \.name, storedNames: \.sliceNames) { $0.setSlice($1, named: $2) }
    }

    func apply(namespaces change: KubernetesUpdate<String>) {
        switch change {
        case .listed(let names): update { $0.setNamespaces(Set(names)) }
        case .changed(let name): update { $0.setNamespace(name, exists: true) }
        case .deleted(let name): update { $0.setNamespace(name, exists: false) }
        case .listProgress, .watching: break
        }
        record(change, of: .namespaces)
    }

    private func apply<Object>(
        _ change: KubernetesUpdate<Object>, of resource: KubernetesResource, name: (Object) -> ObjectName,
        storedNames: (ClusterIndex) -> [ObjectName], set: (inout ClusterIndex, Object?, ObjectName) -> Void
    ) {
        switch change {
        case .listed(let objects):
            // Removals come last, so that an endpoint that has moved to another slice is never missing.
            var removed = Set(records.read(storedNames).filter { $0.namespace == resource.namespace ?? $0.namespace })
            for object in objects { removed.remove(name(object)) }
            update(with: objects) { set(&$0, $1, name($1)) }
            update(with: Array(removed)) { set(&$0, nil, $1) }
        case .changed(let object): update { set(&$0, object, name(object)) }
        case .deleted(let object): update { set(&$0, nil, name(object)) }
        case .listProgress, .watching: break
        }
        record(change, of: resource)
    }

    private func update(_ body: (inout ClusterIndex) -> Void) { domain.invalidate(records.update(body)) }

    private func update<Element>(with elements: [Element], _ body: (inout ClusterIndex, Element) -> Void) {
        for start in stride(from: 0, to: elements.count, by: Self.objectsPerLock) {
            update { index in for element in elements[start...].prefix(Self.objectsPerLock) { body(&index, element) } }
        }
    }

    // MARK: State

    /// Records a failed list or watch. The records stay as they are.
    func recordFailure(_ reason: String, of resource: KubernetesResource) {
        let isNew = currentState.withLock { state in
            state.failureCount += 1
            // An unreachable server fails all resources with the same message.
            defer { state.failures[resource] = reason }
            return !state.failures.values.contains(reason)
        }
        if isNew { logger.warning("cannot watch the Kubernetes API server: \(reason)") }
        // Services resolve without the namespaces, so these must not delay readiness.
        if resource == .namespaces { markListed(resource) }
    }

    /// Continues without the list of namespaces, which the credentials may not read.
    func continueWithoutNamespaces(_ reason: String) {
        update { $0.setNamespaces(nil) }
        let isFirst = currentState.withLock { state in
            state.failures[.namespaces] = nil
            return state.unlisted.contains(.namespaces)
        }
        if isFirst { logger.info("pod names resolve in any namespace, because namespaces cannot be listed: \(reason)") }
        markListed(.namespaces)
    }

    private func record<Object>(_ change: KubernetesUpdate<Object>, of resource: KubernetesResource) {
        switch change {
        case .listed: markListed(resource)
        case .changed, .deleted: currentState.withLock { $0.eventCount += 1 }
        case .watching:
            let hasRecovered = currentState.withLock {
                $0.failures.removeValue(forKey: resource) != nil && $0.failures.isEmpty
            }
            if hasRecovered { logger.info("watching the Kubernetes API server again") }
        case .listProgress: break
        }
    }

    private func markListed(_ resource: KubernetesResource) {
        guard currentState.withLock({ $0.unlisted.remove(resource) != nil && $0.unlisted.isEmpty }) else { return }
        records.markLoaded()
        logger.info("serving \(records.read(\.serviceCount)) Kubernetes services in \(domain.name.textWithoutFinalDot)")
    }
}

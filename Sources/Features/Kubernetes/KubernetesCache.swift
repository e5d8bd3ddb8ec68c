import Discovery
import JSON

/// A cache of Kubernetes objects that computes each service's registrations. It does no I/O.
///
/// Only the relevant parts are stored: a pod's tags and metadata, and whether a service publishes not-ready addresses.
struct KubernetesCache: Sendable {
    /// A kind of Kubernetes object.
    enum Kind: Hashable, Sendable, CaseIterable {
        /// Endpoints or EndpointSlices.
        case endpoints
        case services, pods
    }

    /// One Endpoints or EndpointSlice object. A service can have several.
    fileprivate struct EndpointsObject: Sendable {
        let service: ObjectName
        var groups: [EndpointGroup]
        /// Whether the Endpoints API truncated the object at 1,000 addresses.
        let isTruncated: Bool
    }

    /// The parts of an object that affect registrations.
    struct Object: Sendable {
        fileprivate enum Content: Sendable {
            case endpoints(EndpointsObject)
            case service(publishesNotReady: Bool)
            case pod(KubernetesRules.Pod)
            case nothing
        }

        fileprivate let name: ObjectName
        fileprivate let content: Content
    }

    private let rules: KubernetesRules
    private var endpointObjects: [ObjectName: EndpointsObject] = [:]
    /// The names of each service's Endpoints or EndpointSlice objects.
    private var objectNamesByService: [ObjectName: Set<ObjectName>] = [:]
    /// Whether each Service object has `publishNotReadyAddresses`.
    private var publishesNotReady: [ObjectName: Bool] = [:]
    private var pods: [ObjectName: KubernetesRules.Pod] = [:]
    /// The registrations and warnings (the *reading*) last reported for each service, by name.
    private var readings: [String: SourceReading] = [:]

    init(_ rules: KubernetesRules) { self.rules = rules }

    // MARK: Objects

    /// Replaces all objects of a kind with a full listing.
    ///
    /// - Parameter namespace: The namespace that was listed; nil for all.
    mutating func replace(_ kind: Kind, in namespace: String?, by objects: [Object]) {
        func isListed(_ name: ObjectName) -> Bool { namespace == nil || name.namespace == namespace }
        switch kind {
        case .endpoints: for name in endpointObjects.keys where isListed(name) { set(name, nil) }
        case .services: publishesNotReady = publishesNotReady.filter { !isListed($0.key) }
        case .pods: pods = pods.filter { !isListed($0.key) }
        }
        if kind == .pods { pods.reserveCapacity(pods.count + objects.count) }
        var distinctTags: Set<[String]> = []
        for object in objects {
            guard case .pod(var pod) = object.content else {
                put(object)
                continue
            }
            // Pods with the same tags share one array.
            pod.tags = distinctTags.insert(pod.tags).memberAfterInsert
            pods[object.name] = pod
        }
    }

    /// Applies a change to one object. Returns the services that may be affected.
    mutating func take(_ kind: Kind, _ object: Object, isGone: Bool) -> Set<ObjectName> {
        let name = object.name
        switch kind {
        case .endpoints:
            let before = endpointObjects[name]?.service
            set(name, nil)
            if !isGone { put(object) }
            return Set([before, endpointObjects[name]?.service].compactMap { $0 })
        case .services:
            let before = publishesNotReady.removeValue(forKey: name)
            if !isGone { put(object) }
            return before == publishesNotReady[name] ? [] : [name]
        case .pods:
            let before = pods[name]
            pods[name] = nil
            if !isGone { put(object) }
            // Most pod changes do not affect registrations. Only services in the pod's namespace can select it.
            guard before != pods[name] else { return [] }
            return Set(
                endpointObjects.filter { endpoints in
                    endpoints.key.namespace == name.namespace
                        && endpoints.value.groups.contains { $0.endpoints.contains { $0.pod == name.name } }
                }.map(\.value.service))
        }
    }

    private mutating func put(_ object: Object) {
        switch object.content {
        case .endpoints(let endpoints): set(object.name, endpoints)
        case .service(let publishes): publishesNotReady[object.name] = publishes
        case .pod(let pod): pods[object.name] = pod
        case .nothing: break
        }
    }

    private mutating func set(_ name: ObjectName, _ endpoints: EndpointsObject?) {
        if let old = endpointObjects.removeValue(forKey: name) {
            objectNamesByService[old.service]?.remove(name)
            if objectNamesByService[old.service]?.isEmpty == true { objectNamesByService[old.service] = nil }
        }
        guard let endpoints else { return }
        endpointObjects[name] = endpoints
        objectNamesByService[endpoints.service, default: []].insert(name)
    }

    // MARK: Services

    /// The services that have a Service, Endpoints or EndpointSlice object, with or without addresses.
    var services: Set<ObjectName> { Set(objectNamesByService.keys).union(publishesNotReady.keys) }

    /// Whether a service is among `services`.
    func contains(service: ObjectName) -> Bool {
        objectNamesByService[service] != nil || publishesNotReady[service] != nil
    }

    /// Returns the registrations of all services.
    mutating func readAll() -> [String: SourceReading] {
        for name in Array(endpointObjects.keys) { sharePodStrings(in: name) }
        readings = Dictionary(minimumCapacity: objectNamesByService.count)
        for service in objectNamesByService.keys { readings[service.description] = read(service) }
        return readings
    }

    /// Replaces the pod names and UIDs in an object by the equal strings in `pods`, so that each is stored once.
    private mutating func sharePodStrings(in name: ObjectName) {
        guard var object = endpointObjects[name] else { return }
        for group in object.groups.indices {
            object.groups[group].endpoints = object.groups[group].endpoints.map { endpoint in
                let podName = ObjectName(namespace: name.namespace, name: endpoint.pod)
                guard let index = pods.index(forKey: podName) else { return endpoint }
                var endpoint = endpoint
                endpoint.pod = pods[index].key.name
                if endpoint.targetID == pods[index].value.id { endpoint.targetID = pods[index].value.id }
                return endpoint
            }
        }
        endpointObjects[name] = object
    }

    /// Returns the readings that changed since they were last reported. A nil reading means that the service is gone.
    mutating func readChanges(_ services: Set<ObjectName>) -> [(id: String, reading: SourceReading?)] {
        services.sorted().compactMap { service in
            let (id, reading) = (service.description, read(service))
            guard readings[id] != reading else { return nil }
            readings[id] = reading
            return (id, reading)
        }
    }

    private func read(_ service: ObjectName) -> SourceReading? {
        guard let names = objectNamesByService[service] else { return nil }
        let endpointObjects = names.compactMap { self.endpointObjects[$0] }
        guard endpointObjects.contains(where: { !$0.groups.isEmpty }) else { return nil }
        var reading = rules.read(
            service, endpointObjects.flatMap(\.groups), publishesNotReady: publishesNotReady[service] == true
        ) { pods[ObjectName(namespace: service.namespace, name: $0)] }
        if endpointObjects.contains(where: \.isTruncated) {
            reading.warnings.append(
                "\(service) is truncated to 1,000 addresses by the Endpoints API; let regdns read EndpointSlices")
        }
        return reading
    }
}

extension KubernetesResource {
    var kind: KubernetesCache.Kind {
        switch plural {
        case "services": .services
        case "pods": .pods
        default: .endpoints
        }
    }
}

extension KubernetesRules {
    /// Returns a decoder that extracts the parts of an object that are cached.
    func decoder(_ kind: KubernetesCache.Kind) -> KubernetesDecoder<KubernetesCache.Object> {
        { (reader) throws(JSONError) in object(try KubernetesObject(&reader), kind) }
    }

    private func object(_ object: KubernetesObject, _ kind: KubernetesCache.Kind) -> KubernetesCache.Object {
        let content: KubernetesCache.Object.Content =
            switch kind {
            case .endpoints: Self.endpointsObject(object).map { .endpoints($0) } ?? .nothing
            case .services: .service(publishesNotReady: object.publishesNotReady)
            case .pods: .pod(pod(object.metadata))
            }
        return KubernetesCache.Object(name: object.objectName, content: content)
    }

    private static func endpointsObject(_ object: KubernetesObject) -> KubernetesCache.EndpointsObject? {
        let data = object.metadata
        // An EndpointSlice names its service in a label; an Endpoints object has the service's name.
        let service = data.label("kubernetes.io/service-name") ?? (object.isSlice ? "" : data.name)
        // Empty Endpoints objects also serve as leader election locks.
        guard object.isSlice || !object.groups.isEmpty, !service.isEmpty else { return nil }
        return KubernetesCache.EndpointsObject(
            service: ObjectName(namespace: data.namespace, name: service), groups: object.groups,
            isTruncated: data.annotation("endpoints.kubernetes.io/over-capacity") != nil)
    }
}

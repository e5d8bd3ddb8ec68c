import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Finds instances by their Eureka names and applies client writes.
struct InstanceChanges: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let leases: LeasePolicy

    static func unknown(_ status: HTTPStatus) -> APIError {
        APIError(status, "Instance not found", detail: APIError.unknownInstanceDetail)
    }

    /// Returns the dialect's error for a missing or expired instance.
    private static func gone(_ request: EurekaRequest) -> APIError {
        unknown(request.dialect == .netflix ? .notFound : .gone)
    }

    /// Throws for an instance from a source. As in Amalgam8's registry, clients cannot change those.
    private static func checkIsNotFromSource(_ view: EurekaView, _ baseError: APIError) throws(APIError) {
        if let origin = view.entry.sourceOrigin {
            throw baseError.with(detail: APIError.managedInstanceDetail(origin: origin))
        }
    }

    // MARK: Finding

    /// Returns the services that match the application name, case-insensitively in Netflix's dialect.
    func services(_ request: EurekaRequest) -> [String] {
        guard request.dialect == .netflix else { return [request.name] }
        return registry.serviceNames(namespace: request.namespace, inAnyCaseOf: request.name)
    }

    /// Finds the instance in the request path. Instances from other APIs have IDs without the application prefix and
    /// are found only in Netflix's dialect.
    ///
    /// - Parameter id: The instance ID; nil uses the one in the path.
    func find(_ request: EurekaRequest, id: String? = nil) -> EurekaView? {
        let id = id ?? request.id
        func view(_ full: String, of service: String) -> EurekaView? {
            registry.entry(namespace: request.namespace, id: full).flatMap { EurekaView($0) }
                .flatMap { $0.service.isExactly(service) ? $0 : nil }
        }
        if let found = view("\(request.name):\(id)", of: request.name) { return found }
        guard request.dialect == .netflix else { return nil }
        let lower = request.name.lowercased()
        if let found = view("\(lower):\(id)", of: lower) { return found }
        for service in services(request) {
            if let found = view("\(service):\(id)", of: service) ?? view(id, of: service) { return found }
        }
        return nil
    }

    /// Like `find`, but also finds an instance that another node has just registered.
    func findOrFetch(_ request: EurekaRequest, failing message: String) async throws(APIError) -> EurekaView? {
        let revision = registry.revision
        if let found = find(request) { return found }
        var ids = ["\(request.name):\(request.id)"]
        if request.dialect == .netflix { ids += ["\(request.name.lowercased()):\(request.id)", request.id] }
        try await writer.fetchMissing(ids, in: request.namespace, failing: message)
        return registry.revision == revision ? nil : find(request)
    }

    /// Returns the existing lowercase service that an application must join, if there is one. That service owns the DNS
    /// name, so an application whose name differs only in case would not resolve.
    private func serviceToJoin(_ app: String, _ request: EurekaRequest) -> String? {
        let service = app.lowercased()
        let exists =
            !service.isExactly(app)
            && !registry.instances(namespace: request.namespace, service: service).isEmpty
        return exists ? service : nil
    }

    /// Returns the service to register an instance under. The service is part of the ID that a drain names, so a
    /// drained instance retains its spelling until it is undrained.
    private func service(for instance: EurekaInstance, replacing existing: EurekaView?, _ request: EurekaRequest)
        -> String
    {
        let spellings = (existing.map { [$0.service] } ?? []) + [instance.app, instance.app.lowercased()]
        return spellings.first { hasDrain(id: "\($0):\(instance.instanceID)", request) }
            ?? serviceToJoin(instance.app, request) ?? instance.app
    }

    private func hasDrain(id: String, _ request: EurekaRequest) -> Bool {
        registry.entry(namespace: request.namespace.with(.health), key: DrainRecord.Target.instance(id: id).key) != nil
    }

    // MARK: Leases

    func register(_ instance: EurekaInstance, _ request: EurekaRequest) async throws(APIError) {
        let length = leases.milliseconds(requestedSeconds: instance.leaseSeconds)
        guard request.dialect == .netflix else {
            // The lease of an instance that is out of service is suspended.
            let lease = Self.lease(length, isSuspended: instance.status.uppercased() == Self.outOfService)
            let intents: [Intent] = put(instance.registration, lease: lease, over: nil, request)
            return try await writer.apply(intents, failing: EurekaInstance.failed.message)
        }
        try await registry.update(through: writer, failing: EurekaInstance.failed.message) { () throws(APIError) in
            // Do not replace instances from other APIs: their clients would register them again.
            let existing: EurekaView? = find(request, id: instance.instanceID).flatMap {
                $0.entry.instance?.origin == EurekaInstance.origin ? $0 : nil
            }
            var instance = instance
            instance.app = service(for: instance, replacing: existing, request)
            // A status override survives re-registration.
            instance.override(by: existing?.entry.instance?.statusOverride ?? "")
            return put(instance.registration, lease: .own(milliseconds: length), over: existing?.entry, request)
        }
    }

    func renew(_ request: EurekaRequest) async throws(APIError) {
        let lastDirty = try request.lastDirty()
        let failure = "Failed to renew instance registration"
        guard let view = try await findOrFetch(request, failing: failure), let id = view.entry.identity?.id else {
            throw Self.gone(request)
        }
        let instance = view.entry.instance
        if request.dialect == .netflix, instance?.origin == EurekaInstance.origin {
            // Make the client register again, to report its status after an override was removed or to join a lowercase
            // service.
            let mustJoin = serviceToJoin(view.service, request) != nil && !hasDrain(id: id, request)
            if instance?.ownerStatus == "UNKNOWN" || mustJoin { throw Self.gone(request) }
        }
        do throws(RegistryError) {
            try await writer.renew(namespace: request.namespace, id: id)
        } catch .notFound {
            throw Self.gone(request)
        } catch {
            throw APIError(error, failing: failure)
        }
        if Self.lacksChanges(instance, until: lastDirty) { throw Self.gone(request) }
    }

    /// A non-blocking `renew` for an instance of a Eureka client. Returns false and does nothing if it would have to
    /// wait, or if the renewal might fail.
    func tryRenew(_ request: EurekaRequest) -> Bool {
        let (namespace, name, isNetflix) = (request.namespace, request.name, request.dialect == .netflix)
        let (lower, suffix) = (isNetflix ? name.lowercased() : name, ":" + request.id)
        let found: Entry? = registry.lookUpForRenewal { store in
            var service: String = name
            if !lower.isExactly(name), store.hasInstance(namespace: namespace, service: lower) {
                // An instance that has not joined that service yet must register again.
                guard store.entry(namespace: namespace, id: name + suffix) == nil else { return nil }
                service = lower
            }
            let entry: Entry? = store.entry(namespace: namespace, id: service + suffix)
            return entry?.indexedService?.isExactly(service) == true ? entry : nil
        }
        guard let entry = found, let instance = entry.instance, instance.ownerStatus != "UNKNOWN",
            ScopedAccess.current?.scope.includes(entry) != false,
            (try? Self.lacksChanges(instance, until: request.lastDirty())) == false
        else { return false }
        return registry.tryRenew(entry)
    }

    /// Whether the client has changes that this server does not know, so that it must register again.
    private static func lacksChanges(_ instance: InstanceAttributes?, until lastDirty: Int64?) -> Bool {
        guard let lastDirty, let stored = StoredFields.lastDirty(of: instance) else { return false }
        return lastDirty > stored
    }

    func cancel(_ request: EurekaRequest) async throws(APIError) {
        let failure = "Instance not found"
        guard let view = try await findOrFetch(request, failing: failure) else { throw Self.gone(request) }
        try Self.checkIsNotFromSource(view, Self.gone(request))
        do throws(APIError) {
            try await writer.apply(
                [.delete(namespace: request.namespace, key: view.entry.key, preconditions: [.exists])],
                failing: failure)
        } catch {
            throw error.status == .gone ? Self.gone(request) : error
        }
    }

    // MARK: Status and metadata

    private static let outOfService = "OUT_OF_SERVICE"

    func setStatus(_ request: EurekaRequest) async throws(APIError) {
        guard let value = try request.query("value") else {
            throw APIError(.badRequest, "No status value set", detail: "value: missing or empty")
        }
        if request.dialect == .netflix { try Self.check(status: value) }
        let lastDirty = try request.lastDirty()
        try await edit(request) { instance in
            // As in Netflix's server, setting the current status creates no override.
            if request.dialect == .netflix, instance.ownerStatus == value { return }
            instance.statusOverride = value == "UNKNOWN" ? nil : value
            instance.recordChange(at: lastDirty)
            instance = instance.replacing(status: value)
        }
    }

    func removeStatus(_ request: EurekaRequest) async throws(APIError) {
        let value = try request.query("value")
        if let value { try Self.check(status: value) }
        let lastDirty = try request.lastDirty()
        try await edit(request) { instance in
            guard instance.statusOverride != nil else { return }
            instance.statusOverride = nil
            instance.recordChange(at: lastDirty)
            // UNKNOWN fails a Eureka client's next renewal, so it registers again with its own status. Other clients
            // would not do that, so they get UP.
            instance = instance.replacing(
                status: value ?? (instance.origin == EurekaInstance.origin ? "UNKNOWN" : "UP"))
        }
    }

    private static func check(status: String) throws(APIError) {
        guard !EurekaInstance.statuses.contains(status) else { return }
        throw APIError(
            .badRequest, "Status is invalid",
            detail: "value: \"\(status)\" is not one of \(EurekaInstance.statuses.joined(separator: ", "))")
    }

    /// Merges the query parameters into the metadata.
    func setMetadata(_ request: EurekaRequest) async throws(APIError) {
        let items = try request.query()
        try await edit(request) { instance in
            var pairs: [(String, JSONValue)] = []
            if let metadata = instance.metadata, case .object(let existing)? = try? JSONValue.parse(metadata) {
                pairs = existing
            }
            let formerTags: [String] = EurekaInstance.tags(of: pairs)
            for item in items {
                if let index = pairs.firstIndex(where: { $0.0 == item.name }) {
                    pairs[index].1 = .string(item.value)
                } else {
                    pairs.append((item.name, .string(item.value)))
                }
            }
            // Other metadata must not undo tags that were set through the HTTP API.
            let tags: [String] = EurekaInstance.tags(of: pairs)
            instance = instance.replacing(
                tags: instance.origin == EurekaInstance.origin && tags != formerTags ? tags : nil,
                metadata: JSONValue.object(pairs).serialized())
            // This API shows an explicit zone under the same key.
            if items.contains(where: { $0.name == "zone" }) { instance = instance.removingExplicitZone() }
            instance.recordChange()
        }
    }

    // MARK: Writing

    /// Changes the attributes of an existing instance and renews its lease.
    private func edit(_ request: EurekaRequest, _ body: (inout InstanceAttributes) -> Void) async throws(APIError) {
        let failure = "Failed to update instance"
        guard try await findOrFetch(request, failing: failure) != nil else { throw Self.unknown(.notFound) }
        try await registry.update(through: writer, failing: failure) { () throws(APIError) in
            guard let existing = find(request), var registration = existing.entry.registration else {
                throw Self.unknown(.notFound)
            }
            try Self.checkIsNotFromSource(existing, Self.unknown(.notFound))
            guard existing.entry.storedValue == nil, var instance = registration.instance else {
                throw APIError(
                    .conflict, failure, detail: "this entry was written through the etcd API; update its key there")
            }
            body(&instance)
            registration.instance = instance
            let lease: LeaseRequest = lease(of: existing.entry, instance, request.dialect)
            return put(registration, lease: lease, over: existing.entry, request)
        }
    }

    /// Returns the restarted lease for a changed instance.
    private func lease(of entry: Entry, _ instance: InstanceAttributes, _ dialect: Dialect) -> LeaseRequest {
        let existing = registry.leaseInfo(of: entry)
        // The etcd store cannot suspend leases, so a Eureka instance may have lost its lease. Other instances without
        // one never had one.
        guard existing != nil || instance.origin == EurekaInstance.origin else { return .keep }
        let length =
            existing?.lengthMilliseconds
            ?? leases.milliseconds(requestedSeconds: EurekaInstance.defaultLeaseSeconds)
        // Amalgam8 suspends the lease of an out-of-service instance. Netflix leaves it unchanged.
        let isOutOfService = instance.ownerStatus.uppercased() == Self.outOfService
        return Self.lease(
            length, isSuspended: isOutOfService && (dialect == .amalgam8 || existing?.isSuspended ?? true))
    }

    private static func lease(_ milliseconds: Int64, isSuspended: Bool) -> LeaseRequest {
        isSuspended ? .suspended(milliseconds: milliseconds) : .own(milliseconds: milliseconds)
    }

    /// - Parameter entry: The entry that was read, or nil to replace whatever has the key.
    private func put(_ registration: Registration, lease: LeaseRequest, over entry: Entry?, _ request: EurekaRequest)
        -> [Intent]
    {
        guard let instance = registration.instance else { return [] }
        let key: [UInt8] = registry.layout.primaryKey(service: instance.service, id: instance.id)
        let value = PutValue.registration(registration.withDefault(region: registry.region))
        guard let entry else { return [.put(namespace: request.namespace, key: key, value: value, lease: lease)] }
        return Intent.put(value, at: key, in: request.namespace, lease: lease, over: entry)
    }
}

import HTTPServer
import JSON
import RegistryStore

/// What clients change, and how the instances are found that they name.
struct InstanceChanges: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let leases: LeasePolicy

    /// How often a change is made anew when somebody else was quicker.
    private static let triesMax = 8

    static func unknown(_ status: HTTPStatus) -> APIError {
        APIError(status, "Instance not found", detail: APIError.nobody)
    }

    /// What a dialect says of a lease that is gone.
    private static func gone(_ request: EurekaRequest) -> APIError {
        unknown(request.dialect == .netflix ? .notFound : .gone)
    }

    /// What a catalog has is no matter of clients, as in Amalgam8's registry.
    private static func checkIsOurs(_ view: EurekaView, _ refusal: APIError) throws(APIError) {
        if let origin = view.entry.catalogOrigin { throw refusal.with(detail: APIError.kept(by: origin)) }
    }

    // MARK: Finding

    /// The services that an application's name stands for: with Netflix, in any letter case.
    func services(_ request: EurekaRequest) -> [String] {
        guard request.dialect == .netflix else { return [request.name] }
        return registry.serviceNames(namespace: request.namespace, inAnyCaseOf: request.name)
    }

    /// The instance that a path names. What other doors have registered has ids without the application before them;
    /// Amalgam8's dialect does not reach those.
    ///
    /// - Parameter id: nil: that of the path.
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

    /// The same, also when another node has registered it a moment ago.
    func seek(_ request: EurekaRequest, failing message: String) async throws(APIError) -> EurekaView? {
        let revision = registry.revision
        if let found = find(request) { return found }
        var ids = ["\(request.name):\(request.id)"]
        if request.dialect == .netflix { ids += ["\(request.name.lowercased()):\(request.id)", request.id] }
        try await writer.seek(ids, in: request.namespace, failing: message)
        return registry.revision == revision ? nil : find(request)
    }

    /// The service that an application has to join: one in lower case that others have registered under its name. It
    /// has that name in the DNS for itself, so that the application would not be answered beside it. Nil when there is
    /// none, or the application is it.
    private func serviceToJoin(_ app: String, _ request: EurekaRequest) -> String? {
        let service = app.lowercased()
        let isThere =
            !service.isExactly(app)
            && !registry.instances(namespace: request.namespace, service: service).isEmpty
        return isThere ? service : nil
    }

    // MARK: Leases

    func register(_ request: EurekaRequest) async throws(APIError) {
        let instance = try EurekaInstance(parsing: request.body, app: request.name, in: request.dialect)
        let length = leases.milliseconds(askedSeconds: instance.leaseSeconds)
        guard request.dialect == .netflix else {
            let registration = instance.registration
            // An instance that was taken out of service on purpose does not run out.
            let lease = Self.lease(length, isSuspended: instance.status.uppercased() == Self.outOfService)
            let key = registry.layout.primaryKey(service: instance.app, id: registration.instance?.id ?? "")
            return try await apply(
                [.put(namespace: request.namespace, key: key, value: .registration(registration), lease: lease)],
                failing: EurekaInstance.failed.message)
        }
        try await change(request, failing: EurekaInstance.failed.message) {
            // Instances of other doors are not replaced: their clients would register them again.
            find(request, id: instance.instanceID).flatMap {
                $0.entry.instance?.origin == EurekaInstance.origin ? $0 : nil
            }
        } by: { known in
            var instance = instance
            if let service = serviceToJoin(instance.app, request) { instance.app = service }
            // What somebody has set stays until it is taken away.
            if let known = known?.entry.instance {
                instance.override(by: InstanceFields(of: known).text(.overriddenStatus))
            }
            return (instance.registration, .own(milliseconds: length))
        }
    }

    func renew(_ request: EurekaRequest) async throws(APIError) {
        let lastDirty = try request.lastDirty()
        let failure = "Failed to renew instance registration"
        guard let view = try await seek(request, failing: failure), let id = view.entry.identity?.id else {
            throw Self.gone(request)
        }
        let instance = view.entry.instance
        if request.dialect == .netflix, instance?.origin == EurekaInstance.origin {
            // The client is to register again: to say what its status is when that was taken away, or to join a
            // service.
            if instance?.status == "UNKNOWN" || serviceToJoin(view.service, request) != nil { throw Self.gone(request) }
        }
        do throws(RegistryError) {
            try await writer.renew(namespace: request.namespace, id: id)
        } catch .notFound {
            throw Self.gone(request)
        } catch {
            throw APIError(error, failing: failure)
        }
        // The client has changed something since it registered, which is not known here.
        if let lastDirty, let instance, let known = InstanceFields(of: instance).number(.lastDirty), lastDirty > known {
            throw Self.gone(request)
        }
    }

    func cancel(_ request: EurekaRequest) async throws(APIError) {
        let failure = "Instance not found"
        guard let view = try await seek(request, failing: failure) else { throw Self.gone(request) }
        try Self.checkIsOurs(view, Self.gone(request))
        do throws(APIError) {
            try await apply(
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
        try await edit(request) { instance, fields in
            // Netflix takes a status that is there already for no override.
            if request.dialect == .netflix, instance.status == value { return instance }
            fields[.overriddenStatus] = value == "UNKNOWN" ? nil : .string(value)
            fields.noteChange(lastDirty)
            return instance.replacing(status: value)
        }
    }

    func removeStatus(_ request: EurekaRequest) async throws(APIError) {
        let value = try request.query("value")
        if let value { try Self.check(status: value) }
        let lastDirty = try request.lastDirty()
        try await edit(request) { instance, fields in
            guard fields[.overriddenStatus] != nil else { return instance }
            fields[.overriddenStatus] = nil
            fields.noteChange(lastDirty)
            // The next renewal of a client of Eureka is refused, so that it registers again with its own status. Others
            // would not notice.
            return instance.replacing(status: value ?? (instance.origin == EurekaInstance.origin ? "UNKNOWN" : "UP"))
        }
    }

    private static func check(status: String) throws(APIError) {
        guard !EurekaInstance.statuses.contains(status) else { return }
        throw APIError(
            .badRequest, "Status is invalid",
            detail: "value: \"\(status)\" is not one of \(EurekaInstance.statuses.joined(separator: ", "))")
    }

    /// Adds what the query says to the metadata.
    func setMetadata(_ request: EurekaRequest) async throws(APIError) {
        let items = try request.query()
        try await edit(request) { instance, fields in
            var members: [(String, JSONValue)] = []
            if let metadata = instance.metadata, case .object(let known)? = try? JSONValue.parse(metadata) {
                members = known
            }
            for item in items {
                if let index = members.firstIndex(where: { $0.0 == item.name }) {
                    members[index].1 = .string(item.value)
                } else {
                    members.append((item.name, .string(item.value)))
                }
            }
            fields.noteChange(nil)
            return instance.replacing(
                tags: instance.origin == EurekaInstance.origin ? EurekaInstance.tags(of: members) : instance.tags,
                metadata: JSONValue.object(members).serialized())
        }
    }

    // MARK: Writing

    /// Changes the attributes of an instance that is there, and renews its lease.
    private func edit(
        _ request: EurekaRequest, _ body: (InstanceAttributes, inout InstanceFields) -> InstanceAttributes
    ) async throws(APIError) {
        let failure = "Failed to update instance"
        guard try await seek(request, failing: failure) != nil else { throw Self.unknown(.notFound) }
        try await change(request, failing: failure) {
            find(request)
        } by: { (known) throws(APIError) in
            guard let known, var registration = known.entry.registration else { throw Self.unknown(.notFound) }
            try Self.checkIsOurs(known, Self.unknown(.notFound))
            guard known.entry.storedValue == nil, let instance = registration.instance else {
                throw APIError(
                    .conflict, failure, detail: "this entry was written through the etcd API; update its key there")
            }
            var fields = InstanceFields(of: instance)
            let changed = body(instance, &fields)
            registration.instance = changed.replacing(extra: fields.extra(of: instance))
            return (registration, lease(of: known.entry, changed, request.dialect))
        }
    }

    /// The lease that an instance goes on with, from the start.
    private func lease(of entry: Entry, _ instance: InstanceAttributes, _ dialect: Dialect) -> LeaseRequest {
        let known = registry.leaseInfo(of: entry)
        // An etcd cluster as the store has no leases that rest, so that theirs are gone. Others never had one.
        guard known != nil || instance.origin == EurekaInstance.origin else { return .keep }
        let length =
            known?.lengthMilliseconds
            ?? leases.milliseconds(askedSeconds: EurekaInstance.defaultLeaseSeconds)
        // Amalgam8 lets the lease of what is out of service rest; Netflix leaves it as it is.
        let isOut = instance.status.uppercased() == Self.outOfService
        return Self.lease(length, isSuspended: isOut && (dialect == .amalgam8 || known?.isSuspended ?? true))
    }

    private static func lease(_ milliseconds: Int64, isSuspended: Bool) -> LeaseRequest {
        isSuspended ? .suspended(milliseconds: milliseconds) : .own(milliseconds: milliseconds)
    }

    /// Writes what `body` makes of an instance as it is, or of none; again when somebody else was quicker.
    private func change(
        _ request: EurekaRequest, failing message: String, _ find: () -> EurekaView?,
        by body: (EurekaView?) throws(APIError) -> (Registration, LeaseRequest)
    ) async throws(APIError) {
        for _ in 0..<Self.triesMax {
            let known = find()
            let (registration, lease) = try body(known)
            guard let instance = registration.instance else { throw Self.unknown(.notFound) }
            let key = registry.layout.primaryKey(service: instance.service, id: instance.id)
            let conditions = known.map { [Precondition.modRevision($0.entry.modRevision)] } ?? []
            var intents: [Intent] = []
            if let old = known?.entry.key, old != key {
                intents.append(.delete(namespace: request.namespace, key: old, preconditions: conditions))
            }
            intents.append(
                .put(
                    namespace: request.namespace, key: key, value: .registration(registration), lease: lease,
                    preconditions: intents.isEmpty ? conditions : []))
            do throws(RegistryError) {
                try await writer.apply(intents)
                return
            } catch .preconditionFailed {
                continue
            } catch {
                throw APIError(error, failing: message)
            }
        }
        throw APIError(.conflict, message, detail: "too many concurrent updates to the instance; try again")
    }

    private func apply(_ intents: [Intent], failing message: String) async throws(APIError) {
        do throws(RegistryError) {
            try await writer.apply(intents)
        } catch {
            throw APIError(error, failing: message)
        }
    }
}

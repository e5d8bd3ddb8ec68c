package import RegistryStore

extension ScopedAccess {
    /// Throws unless the token may make all of the writes.
    package func check(_ intents: [Intent]) throws(RegistryError) {
        for intent in intents {
            switch intent {
            case .require: break
            case .put(let namespace, let key, let value, let lease, _):
                if case .shared(let id) = lease { try check(lease: id) }
                try check(key: key, value: value, in: namespace)
            case .amend(let namespace, let key, let value, _, _): try check(key: key, value: value, in: namespace)
            case .delete(let namespace, let key, _), .expire(let namespace, let key, _),
                .renew(let namespace, let key), .reassert(let namespace, let key):
                try check(key: key, value: nil, in: namespace)
            case .deleteRange(let namespace, let lower, let upper, _):
                let range = KeyRange(lower: lower, upper: upper)
                if namespace == self.namespace {
                    try checkWrite(range)
                } else {
                    // The internal keys that a token may write are also selected by prefix.
                    guard let prefix = range.prefix else { throw Self.internalWrite }
                    try check(key: prefix, value: nil, in: namespace)
                }
            }
        }
    }

    /// Limits a drain to the service that has the instance ID now, because the drain outlives the instance.
    func confined(_ intent: Intent) -> Intent {
        guard case .put(let target, let key, .bytes(let value)?, let lease, let preconditions) = intent,
            target.kind == .health, var record = DrainRecord(key: key, value: value),
            case .instance(let id) = record.target
        else { return intent }
        record.service = registry.entry(namespace: namespace, id: id)?.indexedService ?? record.owner ?? ""
        return .put(
            namespace: target, key: key, value: .bytes(record.value), lease: lease, preconditions: preconditions)
    }

    /// Returns the writes of the `ScopeRecord`s that must be stored before `intents`.
    func records(before intents: [Intent]) -> [Intent] {
        var records: [Intent] = []
        for case .put(namespace, let key, let value?, _, _) in intents {
            switch value {
            case .bytes:
                records += registry.confinement(ofKey: key, in: namespace, writtenWith: scope).map { [$0] } ?? []
            case .registration(let registration): records += rules.flatMap { $0.records(for: registration, self) }
            }
        }
        return records
    }

    func check(key: [UInt8], value: PutValue?, in target: Namespace) throws(RegistryError) {
        try checkIsWritable()
        guard target.hasSameTenant(as: namespace) else { throw Self.internalWrite }
        var bytes: [UInt8]?
        if case .bytes(let given)? = value { bytes = given }
        switch target.kind?.rules.scope ?? .api {
        case .keys:
            guard case .registration(let registration)? = value, registration.instance != nil else {
                return try checkWrite(key: key, value: bytes)
            }
            let previous: Entry? = registry.entry(namespace: namespace, key: key)
            if let previous, previous.isVisibleInstance { try check(instance: previous) }
            try check(registration, over: previous)
        case .service where target.kind == .policies: try check(policyOf: RoutingPolicy.service(ofKey: key))
        case .service: try check(service: KeyLayout.decode(key))
        case .drain where value == nil && key.starts(with: DownService.keyPrefix):
            guard let record = registry.entry(namespace: target, key: key).flatMap(DownService.init) else { return }
            guard scope.includes(service: record.service, origin: record.origin) else {
                throw .denied(service: record.service)
            }
        case .drain: try checkDrain(key: key, in: target, value: value)
        case .directory:
            guard let path = DirectoryMarker.path(of: key) else { throw Self.internalWrite }
            try checkWrite(KeyRange(prefix: path.last == Self.slash ? path : path + [Self.slash]))
        case .denied(let action): throw .needsUnscopedToken(action)
        case .api:
            for rule in rules where try rule.check(key: key, value: bytes, in: target, self) { return }
            throw Self.internalWrite
        }
    }

    private func checkDrain(key: [UInt8], in target: Namespace, value: PutValue?) throws(RegistryError) {
        guard let drained = DrainRecord.Target(key: key) else { throw Self.internalWrite }
        guard case .instance(let id) = drained else { throw .needsUnscopedToken("draining a host") }
        let record: DrainRecord? = registry.entry(namespace: target, key: key).flatMap(DrainRecord.init)
        let owner: String? = record?.owner ?? record?.service
        guard let entry = registry.entry(namespace: namespace, id: id) else {
            if record != nil || value == nil { _ = try origin(ofAbsent: owner) }
            guard let value else { return }
            // A restore drains an instance before it writes it. `confined` limits such a drain to the named service.
            guard case .bytes(let bytes) = value, let service = DrainRecord(key: key, value: bytes)?.owner else {
                throw Self.absentInstance
            }
            return try check(service: service, origin: origin(ofAbsent: service))
        }
        try check(instance: entry)
        // The drain may be that of another service, which had the ID before.
        if let owner, !scope.includes(service: owner, origin: entry.instance?.origin) {
            throw .denied(service: owner, "this ID has the drain of another service, and changing it")
        }
    }

    /// Returns the origin with which the scope includes the service of a drain, and throws if there is none. The record
    /// does not show whether its instance came from an API that sends names in uppercase.
    private func origin(ofAbsent service: String?) throws(RegistryError) -> String? {
        guard let service else { throw Self.absentInstance }
        if scope.includes(service: service) { return nil }
        guard scope.includes(uppercaseService: service) else { throw Self.absentInstance }
        return StoredAPI.eureka.origin
    }

    private static let absentInstance: RegistryError = .needsUnscopedToken(
        "the drain of an instance that is not registered")
    static let slash = UInt8(ascii: "/")
    private static let internalWrite: RegistryError = .needsUnscopedToken("this write")
}

import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The session endpoints, and what happens to locks when a session ends.
extension KeyValues {
    /// How many sessions or locks one write ends. A lock takes three of the 128 operations that etcd allows.
    private static let batchSize = 32

    func createSession(_ request: ConsulRequest, agent: ConsulAgent) async throws(APIError) -> HTTPResponse {
        try requireConditionalWrites()
        var session = try Session(request.body, node: agent.node)
        session.keyPrefixes = ScopedAccess.current?.scope.keyPrefixes
        let checks = SessionChecks(registry: registry, members: agent.members)
        try await transact(request.namespace, failing: "The session was not created") {
            (transaction) throws(APIError) in
            try checks.admit(&session, in: &transaction)
            transaction.add(session.intent(in: request.namespace))
        }
        return try .consul(.object([("ID", .string(session.id))]), request)
    }

    func session(_ id: String, _ tenant: Namespace) -> Session? {
        var transaction = KeyTransaction(self, tenant: tenant)
        return transaction.session(id)
    }

    /// Throws Consul's error if the ID in the path is malformed. An imported session may have any ID.
    private func checkID(_ request: ConsulRequest) throws(APIError) {
        guard !request.name.isEmpty else { throw APIError(.badRequest, "Missing session", detail: "") }
        if let problem = Session.problem(withID: request.name), session(request.name, request.namespace) == nil {
            throw Session.invalid(problem)
        }
    }

    func sessionInfo(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try checkID(request)
        return try .consul(list: [session(request.name, request.namespace)?.rendered].compactMap(\.self), request)
    }

    /// - Parameter node: Nil for the sessions of all nodes.
    func sessions(_ request: ConsulRequest, ofNode node: String?) throws(APIError) -> HTTPResponse {
        guard node != "" else { throw APIError(.badRequest, "Missing node name", detail: "") }
        let name = node?.lowercased()
        let sessions = Session.all(in: registry, of: request.namespace)
        return try .consul(
            list: sessions.lazy.filter { name == nil || $0.node.lowercased() == name }.map(\.rendered), request)
    }

    /// Restarts a session's TTL.
    func renewSession(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try checkID(request)
        let tenant = request.namespace
        var found = session(request.name, tenant)
        if found?.ttl == nil {
            // A lagging mirror may lack a new session, or still have one that has ended.
            found = try await transact(tenant, failing: "The session was not renewed") { $0.session(request.name) }
                .result
        }
        try ScopedAccess.require { access throws(RegistryError) in try found?.checkOwner(access) }
        if let session = found, session.ttl != nil {
            do throws(RegistryError) {
                try await writer.apply([.renew(namespace: tenant.with(.consul), key: Session.key(of: session.id))])
            } catch .notFound {
                found = nil
            } catch {
                throw APIError(ofConsul: error, failing: "The session was not renewed")
            }
        }
        guard let found else { throw APIError(.notFound, "Session id '\(request.name)' not found", detail: "") }
        return try .consul(.array([found.rendered]), request)
    }

    /// A non-blocking `renewSession`. Returns nil unless it has renewed the session.
    func tryRenewSession(_ request: ConsulRequest) -> HTTPResponse? {
        let (records, key) = (request.namespace.with(.consul), Session.key(of: request.name))
        guard let entry = registry.lookUpForRenewal({ $0.entry(namespace: records, key: key) }),
            let session = Session(entry), session.ttl != nil,
            (try? ScopedAccess.require { access throws(RegistryError) in try session.checkOwner(access) }) != nil,
            registry.tryRenew(entry)
        else { return nil }
        return try? .consul(.array([session.rendered]), request)
    }

    func destroySession(_ request: ConsulRequest) async throws(APIError) {
        try checkID(request)
        try await endSessions([request.name], in: request.namespace)
    }

    /// Deletes sessions, and returns how many of them existed.
    @discardableResult
    func endSessions(_ ids: [String], in tenant: Namespace) async throws(APIError) -> Int {
        var count = 0
        for start in stride(from: 0, to: ids.count, by: Self.batchSize) {
            count += try await transact(tenant, failing: "The session was not destroyed") { transaction in
                let sessions = ids[start...].prefix(Self.batchSize).compactMap { transaction.session($0) }
                for session in sessions { transaction.add(session.deletion(in: tenant)) }
                return sessions.count
            }.result
        }
        return count
    }

    /// Releases or deletes the keys whose session no longer exists, and starts their lock delays in the same write.
    ///
    /// - Parameter locks: The keys, each with the terms that apply if an earlier version stored its lock without any.
    func releaseOrphanedLocks(_ locks: [[UInt8]: Session.LockTerms], in tenant: Namespace) async throws(APIError) {
        // Skip the keys that another node or an earlier attempt has released.
        let names = locks.keys.filter { attributes(of: $0, tenant).session != nil }
            .sorted { $0.lexicographicallyPrecedes($1) }
        // A release writes the value again, so a batch holds at most one large value.
        var batches: [[[UInt8]]] = []
        var size = 0
        for name in names {
            let bytes =
                registry.entry(namespace: namespace(of: tenant), key: Self.key(of: name))?.storedValue?.count ?? 0
            size += bytes
            if batches.last?.count ?? .max >= Self.batchSize || size > Self.maxBodyBytes {
                batches.append([])
                size = bytes
            }
            batches[batches.count - 1].append(name)
        }
        for batch in batches {
            try await transact(tenant, failing: "The lock was not released") { transaction in
                for name in batch { Self.release(name, defaultTerms: locks[name], in: &transaction) }
            }
        }
    }

    private static func release(
        _ name: [UInt8], defaultTerms: Session.LockTerms?, in transaction: inout KeyTransaction
    ) {
        let record = transaction.get(name)
        var attributes = transaction.attributes(of: name)
        guard let id = attributes.session, transaction.session(id) == nil else { return }
        let terms = attributes.terms ?? defaultTerms ?? Session.LockTerms()
        if let record, terms.behavior == .release {
            attributes.setHolder(nil)
            transaction.set(name, value: record.value, attributes: attributes)
        } else {
            transaction.delete(name)
        }
        guard terms.delayMilliseconds > 0 else { return }
        transaction.add(
            LockDelay.intent(for: name, session: id, milliseconds: terms.delayMilliseconds, in: transaction.tenant))
    }
}

extension ConsulChanges {
    /// Ends the sessions of a node that is being deregistered. It may have no entry whose removal would show that.
    func endSessions(ofNode name: String, in tenant: Namespace) async throws(APIError) {
        let name = name.lowercased()
        for session in Session.all(in: registry, of: tenant) where session.node.lowercased() == name {
            try await apply([session.deletion(in: tenant)])
        }
    }
}

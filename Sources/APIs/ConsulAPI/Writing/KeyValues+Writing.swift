import APISupport
import HTTPServer
import JSON
import RegistryStore

extension KeyValues {
    /// The maximum size of a value in bytes, as in Consul.
    private static let maxValueBytes = 512 << 10
    /// The maximum number of attempts when a write conflicts with a concurrent one.
    private static let maxAttempts = 8

    func put(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard !request.name.isEmpty else { throw Self.missingName }
        let conditions = ["cas", "acquire", "release"].filter(request.has)
        if conditions.count > 1 {
            throw APIError(
                .badRequest, "Conflicting flags", detail: "only one of cas, acquire and release is allowed")
        }
        if !conditions.isEmpty { try requireConditionalWrites() }
        guard request.body.count <= Self.maxValueBytes else {
            throw APIError(
                .contentTooLarge, "Request body(\(request.body.count) bytes) too large",
                detail: "max size: \(Self.maxValueBytes) bytes")
        }
        let flags = try request.number("flags")
        let index = try request.number("cas")
        return try await applyWithRetry(request.namespace) { () throws(APIError) in
            var attributes = attributes(request)
            if let session = request.value("acquire") {
                guard try acquire(session, &attributes, request.namespace) else { return nil }
            } else if let session = request.value("release") {
                guard attributes.session == session else { return nil }
                attributes.session = nil
            }
            attributes.flags = flags ?? 0
            var condition: [Precondition] = []
            if let index {
                // Compare here too: a failed precondition is retried, but a `cas` mismatch must return false.
                guard Int64(clamping: index) == entry(request)?.modRevision ?? 0 else { return nil }
                condition = [index == 0 ? .absent : .modRevision(Int64(clamping: index))]
            }
            return [
                .put(
                    namespace: namespace(of: request.namespace), key: Self.key(of: request.name.utf8),
                    value: .bytes(request.body),
                    lease: .permanent, preconditions: condition)
            ] + attributes.intents(Self.attributesKey(of: request.name.utf8), in: request.namespace)
        }
    }

    /// Throws in a gossip cluster, where nodes accept writes independently and clients on two nodes could both win.
    func requireConditionalWrites() throws(APIError) {
        guard !supportsConditionalWrites else { return }
        throw APIError(
            .internalServerError, "Comparisons and locks need --store etcd",
            detail: "the nodes of a gossip cluster accept writes independently")
    }

    /// Acquires the lock. Returns false if another session holds it.
    private func acquire(
        _ session: String, _ attributes: inout KeyAttributes, _ tenant: Namespace
    ) throws(APIError) -> Bool {
        guard registry.entry(namespace: tenant.with(.consul), key: Session.key(of: session)) != nil else {
            throw APIError(.internalServerError, "invalid session \"\(session)\"", detail: "")
        }
        if attributes.session == session { return true }
        guard attributes.session == nil else { return false }
        attributes.session = session
        // Wrapping add, because an etcd client may have stored any number.
        attributes.lockIndex &+= 1
        return true
    }

    func delete(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let name = request.name.utf8
        if request.has("recurse") {
            let ranges = [
                (namespace(of: request.namespace), KeyRange(prefix: Self.key(of: name))),
                (request.namespace.with(.consul), KeyRange(prefix: Self.attributesKey(of: name))),
            ]
            return try await applyWithRetry(request.namespace) {
                ranges.map { .deleteRange(namespace: $0.0, lower: $0.1.lower, upper: $0.1.upper) }
            }
        }
        guard !request.name.isEmpty else { throw Self.missingName }
        let index = try request.number("cas")
        if index != nil { try requireConditionalWrites() }
        return try await applyWithRetry(request.namespace) {
            guard let known = entry(request) else {
                // Another node may have the key, so the delete has to leave tombstones.
                guard index == nil, registry.isReplicating else { return [] }
                return [
                    .delete(namespace: namespace(of: request.namespace), key: Self.key(of: name)),
                    .delete(namespace: request.namespace.with(.consul), key: Self.attributesKey(of: name)),
                ]
            }
            if let index, Int64(clamping: index) != known.modRevision { return nil }
            return deletion(
                of: Array(name), attributes(request), index.map { _ in known.modRevision }, request.namespace)
        }
    }

    /// Returns the intents that delete a key and its attributes. If `revision` is set, the key must still have it.
    private func deletion(
        of name: [UInt8], _ attributes: KeyAttributes, _ revision: Int64?, _ tenant: Namespace
    ) -> [Intent] {
        var nothing = attributes
        (nothing.flags, nothing.lockIndex, nothing.session) = (0, 0, nil)
        return [
            .delete(
                namespace: namespace(of: tenant), key: Self.key(of: name),
                preconditions: revision.map { [.modRevision($0)] } ?? [])
        ] + nothing.intents(Self.attributesKey(of: name), in: tenant)
    }

    /// Applies the intents that `body` returns, and calls it again on a conflict. Responds `false` if `body` returns
    /// nil or all attempts conflict.
    private func applyWithRetry(
        _ tenant: Namespace, _ body: () throws(APIError) -> [Intent]?
    ) async throws(APIError) -> HTTPResponse {
        for _ in 0..<Self.maxAttempts {
            guard let intents = try body() else { return .boolean(false) }
            if intents.isEmpty { return .boolean(true) }
            do throws(RegistryError) {
                try await writer.apply(intents)
                return .boolean(true)
            } catch .preconditionFailed {
                continue
            } catch {
                throw APIError(ofConsul: error, failing: "The key was not changed")
            }
        }
        return .boolean(false)
    }

    // MARK: Sessions

    func create(_ request: ConsulRequest, node: String) async throws(APIError) -> HTTPResponse {
        try requireConditionalWrites()
        let session = try Session(request.body, node: node)
        _ = try await applyWithRetry(request.namespace) { [session.intent(in: request.namespace)] }
        return try .consul(.object([("ID", .string(session.id))]), request)
    }

    func session(_ id: String, _ tenant: Namespace) -> Session? {
        registry.entry(namespace: tenant.with(.consul), key: Session.key(of: id)).flatMap { Session($0) }
    }

    func sessions(_ request: ConsulRequest, where isWanted: @escaping (Session) -> Bool) throws(APIError)
        -> HTTPResponse
    {
        try .consul(list: sessions(of: request.namespace).lazy.filter(isWanted).map(\.rendered), request)
    }

    private func sessions(of tenant: Namespace) -> [Session] {
        registry.range(namespace: tenant.with(.consul), lower: Session.keys.lower, upper: Session.keys.upper)
            .entries.compactMap { Session($0) }
    }

    /// Gives the sessions that an earlier version stored their full lease.
    func extendShortSessions() async throws(APIError) {
        for namespace in registry.namespaces() where namespace.kind == .consul {
            let tenant = namespace.with(.registrations)
            for id in sessions(of: tenant).filter(\.hasShortLease).map(\.id) {
                _ = try await applyWithRetry(tenant) {
                    guard let session = session(id, tenant), session.hasShortLease, let entry = session.entry else {
                        return []
                    }
                    return [session.intent(in: tenant, if: [.modRevision(entry.modRevision)])]
                }
            }
        }
    }

    /// Restarts a session's TTL.
    func renew(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let namespace = request.namespace.with(.consul)
        guard let session = session(request.name, request.namespace) else {
            throw APIError(.notFound, "Session id '\(request.name)' not found", detail: "")
        }
        if session.ttl != nil {
            do throws(RegistryError) {
                try await writer.apply([.renew(namespace: namespace, key: Session.key(of: session.id))])
            } catch {
                throw APIError(ofConsul: error, failing: "The session was not renewed")
            }
        }
        return try .consul(.array([session.rendered]), request)
    }

    func destroy(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let namespace = request.namespace.with(.consul)
        if let session = session(request.name, request.namespace) {
            _ = try await applyWithRetry(request.namespace) {
                [.delete(namespace: namespace, key: Session.key(of: session.id))]
            }
            try await releaseLocks(of: session, request.namespace)
        }
        return .boolean(true)
    }

    /// Releases the locks of sessions that no longer exist and whose expiry was missed.
    func releaseOrphanedLocks() async throws(APIError) {
        for namespace in registry.namespaces() where namespace.kind == .consul {
            let tenant = namespace.with(.registrations)
            for id in Set(allAttributes(tenant).compactMap { KeyAttributes($0).session })
            where session(id, tenant) == nil {
                try await releaseLocks(of: Session(id: id, node: ""), tenant)
            }
        }
    }

    private func allAttributes(_ tenant: Namespace) -> [Entry] {
        let range = KeyRange(prefix: Self.attributesKey(of: []))
        return registry.range(namespace: tenant.with(.consul), lower: range.lower, upper: range.upper).entries
    }

    /// Releases the keys that an invalidated session held, or deletes them if its behavior is `delete`.
    func releaseLocks(of session: Session, _ tenant: Namespace) async throws(APIError) {
        for entry in allAttributes(tenant) where KeyAttributes(entry).session == session.id {
            guard let name = Self.name(ofAttributes: entry.key) else { continue }
            _ = try await applyWithRetry(tenant) {
                guard let known = registry.entry(namespace: entry.namespace, key: entry.key) else { return nil }
                var attributes = KeyAttributes(known)
                guard attributes.session == session.id else { return nil }
                if session.behavior == .delete { return deletion(of: Array(name), attributes, nil, tenant) }
                attributes.session = nil
                return attributes.intents(entry.key, in: tenant)
            }
        }
    }
}

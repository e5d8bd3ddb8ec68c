import APISupport
import Basics
import HTTPServer
import RegistryStore

/// The writes that depend on the stored instance, such as on who holds its ID.
struct InstanceRegistrar: Sendable {
    /// The result of a registration.
    struct Grant: Sendable {
        /// The lease in milliseconds, or nil if the instance is permanent.
        var lease: Int64?
        /// The names of all holders. Empty if the request named none.
        var holders: [String] = []
        /// The instance of another service that had the ID.
        var replaced: Entry?
    }

    let registry: Registry
    let writer: any RegistryWriter

    /// How long the holder of a permanent instance lasts without a heartbeat, as `RegistryClient` assumes.
    private static let permanentMilliseconds: Int64 = 30_000

    // MARK: Registering

    /// Registers an instance. Throws 409 if another instance has the ID and the request does not allow replacing it.
    func register(
        _ registration: Registration, _ body: RegistrationBody, lease: Int64?, in namespace: Namespace
    ) async throws(APIError) -> Grant {
        let id: String = registration.instance?.id ?? ""
        let key: [UInt8] = registry.layout.primaryKey(service: body.service, id: id)
        let isConditional: Bool = body.holder != nil || !body.replaces
        let failure: String = RegistrationBody.failed.message
        var grant = Grant()
        var previous: Entry?
        let receipt: Receipt? = try await registry.update(through: writer, failing: failure) {
            () async throws(APIError) in
            if isConditional, registry.entry(namespace: namespace, id: id) == nil {
                try await writer.fetchMissing([id], in: namespace, failing: failure)
            }
            previous = registry.entry(namespace: namespace, id: id)
            var holders: [InstanceHolder] = try Self.holders(retainedFrom: previous, by: body)
            var stored: Registration = registration
            grant = Grant(lease: lease)
            if let name = body.holder {
                grant.lease = join(name, &holders, registration, over: previous, lease: lease)
                grant.holders = holders.names
            }
            stored.instance?.holders = holders
            let conditions = isConditional ? preconditions(over: previous, key: key, body, in: namespace) : []
            let request: LeaseRequest = body.leaseRequest(milliseconds: grant.lease)
            return [
                .put(
                    namespace: namespace, key: key, value: .registration(stored), lease: request,
                    preconditions: conditions)
            ]
        }
        // The receipt is exact, but that of an external store may lack changes that the mirror received first.
        let candidates: [Entry?] = (receipt?.changes ?? []).map(\.previous) + (registry.isMirror ? [previous] : [])
        for case let entry? in candidates {
            guard let old = entry.identity, old.id.isExactly(id), !old.service.isExactly(body.service) else { continue }
            grant.replaced = entry
        }
        return grant
    }

    /// Throws 409 if the registration may not replace the instance that has its ID.
    private static func holders(retainedFrom previous: Entry?, by body: RegistrationBody) throws(APIError)
        -> [InstanceHolder]
    {
        guard let previous else { return [] }
        if previous.isCopied(by: body) { return previous.holders }
        // A holder may change its endpoint, and a client's registration takes precedence over a source.
        if body.replaces || previous.holders.contains(where: { $0.name == body.holder }) || previous.isFromSource {
            return []
        }
        throw APIError(
            .conflict, "Another instance has taken the ID",
            detail: "instance_id: registered for \(previous.identity?.service ?? "") at \(previous.endpointText)")
    }

    /// Adds a holder, and returns the lease to grant. Sharing never shortens a lease, because the other holders send
    /// their heartbeats at the pace that it requires.
    private func join(
        _ name: String, _ holders: inout [InstanceHolder], _ registration: Registration, over previous: Entry?,
        lease requested: Int64?
    ) -> Int64? {
        let now: Int64 = SystemTime.unixMilliseconds()
        holders.remove(name, now: now)
        var granted: Int64? = requested
        if let previous, !holders.isEmpty {
            let lease: LeaseInfo? = registry.leaseInfo(of: previous)
            let length: Int64 = lease?.lengthMilliseconds ?? Self.permanentMilliseconds
            granted = requested.map { max($0, length) }
            // Only the lease's owner sees every heartbeat.
            let remaining: Int64? = lease?.ownerNode == registry.node ? lease?.remainingMilliseconds : nil
            holders.share(
                leaseEnd: now + (remaining ?? length),
                isOverridden: granted != lease?.lengthMilliseconds || !Self.isSame(registration, as: previous))
        }
        holders.add(name, deadline: now + (granted ?? Self.permanentMilliseconds), isOverridden: granted != requested)
        return granted
    }

    /// Whether a registration equals the stored one, apart from holders, check results and drains.
    private static func isSame(_ registration: Registration, as entry: Entry) -> Bool {
        guard var stored = entry.registration?.withHealth(nil) else { return false }
        stored.instance?.holders = []
        var given: Registration = registration.withHealth(nil)
        given.host = given.host.canonical
        let checks: [HealthCheck] = registration.instance?.health?.checks ?? []
        return stored == given && checks == (entry.health?.checks ?? [])
    }

    /// Returns the condition that the entry at `key` is still the one that was read.
    private func preconditions(
        over previous: Entry?, key: [UInt8], _ body: RegistrationBody, in namespace: Namespace
    ) -> [Precondition] {
        guard let previous else {
            // The key may hold a value from an etcd client, which is listed under another ID or not at all.
            return registry.entry(namespace: namespace, key: key)?.storedValue == nil ? [.absent] : []
        }
        let hiddenKey: [UInt8] = registry.layout.hiddenKey(service: body.service, id: body.id)
        return previous.key == key || previous.key == hiddenKey ? [.modRevision(previous.modRevision)] : []
    }

    // MARK: Changing

    /// Changes some fields of an instance. Its lease, holders and health stay as they are.
    func apply(
        _ patch: InstancePatch, to id: String, in namespace: Namespace, defaultTTL: ([HealthCheck]) -> UInt32
    ) async throws(APIError) {
        var conflict: String?
        do throws(RegistryError) {
            try await registry.update(through: writer) { () async throws(RegistryError) in
                let (entry, stored) = try await find(id, in: namespace)
                try ScopedAccess.current?.check(instance: entry)
                conflict = patch.conflict(with: entry)
                guard conflict == nil else { return [] }
                return put(patch.applied(to: stored, region: registry.region, defaultTTL: defaultTTL), over: entry)
            }
        } catch {
            throw APIError(error, failing: InstancePatch.failure)
        }
        if let conflict { throw APIError(.conflict, InstancePatch.failure, detail: conflict) }
    }

    /// Unlike an amend, a put is not overridden by a health change on another node.
    private func put(_ changed: Registration, over entry: Entry) -> [Intent] {
        Intent.put(.registration(changed), at: entry.key, in: entry.namespace, lease: .keep, over: entry)
    }

    // MARK: Renewing and releasing

    /// Renews an instance for one of its holders. Throws `notFound` if that client must register again.
    func renew(_ id: String, holder name: String, in namespace: Namespace) async throws(RegistryError) {
        do throws(RegistryError) {
            try await registry.update(through: writer) { () async throws(RegistryError) in
                let (entry, stored) = try await find(id, in: namespace)
                var holders: [InstanceHolder] = self.holders(of: entry)
                let now: Int64 = SystemTime.unixMilliseconds()
                let length: Int64 = registry.leaseInfo(of: entry)?.lengthMilliseconds ?? Self.permanentMilliseconds
                guard holders.renew(name, deadline: now + length, now: now) else { throw .notFound(key: []) }
                return holders == entry.holders ? [] : amend(entry, stored, to: holders)
            }
        } catch {
            // A store that rejects writes may still accept the renewal.
            if case .notFound = error { throw error }
        }
        try await writer.renew(namespace: namespace, id: id)
    }

    /// A non-blocking `renew` for a sole holder. Returns false and does nothing in any other case.
    func tryRenew(_ id: String, holder name: String, in namespace: Namespace) -> Bool {
        guard let entry = registry.lookUpForRenewal({ $0.entry(namespace: namespace, id: id) }),
            ScopedAccess.current?.scope.includes(entry) != false, entry.holders.isOnly(name)
        else { return false }
        return registry.tryRenew(entry)
    }

    /// Removes a holder, and deregisters the instance if it was the last. Throws `notFound` if it is not a holder.
    ///
    /// - Parameter didDeregister: Called with the instance if it was removed.
    /// - Returns: The names of the remaining holders.
    func release(
        _ id: String, holder name: String, exitStatus: UInt8, in namespace: Namespace,
        didDeregister: (Entry) async -> Void
    )
        async throws(RegistryError) -> [String]
    {
        var holders: [InstanceHolder] = []
        var removed: Entry?
        try await registry.update(through: writer) { () async throws(RegistryError) in
            let (entry, stored) = try await find(id, in: namespace)
            (holders, removed) = (self.holders(of: entry), nil)
            guard holders.names.contains(name) else { throw .notFound(key: []) }
            holders.remove(name, now: SystemTime.unixMilliseconds())
            guard holders.isEmpty else { return amend(entry, stored, to: holders) }
            if await retainIfCrashed(entry, exitStatus: exitStatus) { return [] }
            removed = entry
            return [.delete(entry)]
        }
        if let removed { await didDeregister(removed) }
        return holders.names
    }

    /// Sets a crashed instance to `DOWN` and lets it expire, if its service has min-local. Other nodes could not tell a
    /// delete from scaling down, and would send all clients of its zone to the survivors.
    ///
    /// - Returns: False if the instance must be deleted instead.
    func retainIfCrashed(_ entry: Entry, exitStatus: UInt8) async -> Bool {
        guard exitStatus != 0, entry.isFromHTTPAPI, let service = entry.indexedService, let stored = entry.registration,
            registry.policy(of: service, in: entry.namespace)?.minLocalPercent != nil,
            registry.leaseInfo(of: entry)?.isSuspended == false,
            registry.instances(namespace: entry.namespace, service: service).count > 1
        else { return false }
        let crash = CheckResult(
            id: "program", type: CheckResult.crashType, state: .critical, output: "exit status \(exitStatus)",
            since: SystemTime.unixMilliseconds())
        // This replaces the checks, whose results a restarted program must not inherit.
        var down: Registration = stored.withHealth(InstanceHealth(results: [crash]))
        down.instance = down.instance?.replacing(status: "DOWN")
        down.instance?.holders = []
        return (try? await writer.apply(put(down, over: entry))) != nil
    }

    private func holders(of entry: Entry) -> [InstanceHolder] {
        var holders: [InstanceHolder] = entry.holders
        guard entry.lease != nil, holders.count > 1 else { return holders }
        let now: Int64 = SystemTime.unixMilliseconds()
        let length: Int64 = registry.leaseInfo(of: entry)?.lengthMilliseconds ?? Self.permanentMilliseconds
        holders.restartIfOutlasted(until: now + length, now: now)
        return holders
    }

    /// Holders are written as an amend, which does not renew the lease or undo a client's write on another node.
    private func amend(_ entry: Entry, _ stored: Registration, to holders: [InstanceHolder]) -> [Intent] {
        var changed: Registration = stored
        changed.instance?.holders = holders
        return [.amend(entry, to: .registration(changed))]
    }

    /// Returns the instance with an ID, including one that another node has just written to the external store.
    private func find(_ id: String, in namespace: Namespace) async throws(RegistryError) -> (Entry, Registration) {
        if registry.entry(namespace: namespace, id: id) == nil {
            guard writer.hasContent else {
                throw .unavailable(reason: "the external store has not been loaded yet", retryAfterSeconds: 1)
            }
            try await writer.fetchMissing(namespace: namespace, id: id)
        }
        guard let entry = registry.entry(namespace: namespace, id: id), let registration = entry.registration else {
            throw .notFound(key: [])
        }
        return (entry, registration)
    }
}

import APISupport
import Basics
import HTTPServer
import RegistryStore

/// The writes that depend on the stored instance, such as on who holds its ID (see `InstanceHolders`).
///
/// Such a write is conditional on the entry that it read, and is repeated if that has changed.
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

    private enum Attempt {
        case granted(Grant)
        case taken(by: Entry)
    }

    let registry: Registry
    let writer: any RegistryWriter

    /// How long the holder of a permanent instance lasts without a heartbeat, as `RegistryClient` assumes.
    private static let permanentMilliseconds: Int64 = 30_000
    private static let maxAttempts: Int = 20

    // MARK: Registering

    /// Registers an instance. Throws 409 if another instance has the ID and the request does not allow replacing it.
    func register(
        _ registration: Registration, _ body: RegistrationBody, lease: Int64?, in namespace: Namespace
    ) async throws(APIError) -> Grant {
        let result: Attempt
        do throws(RegistryError) {
            result = try await retrying { () async throws(RegistryError) -> Attempt in
                try await attempt(registration, body, lease: lease, in: namespace)
            }
        } catch {
            throw APIError(error, failing: RegistrationBody.failed.message)
        }
        switch result {
        case .granted(let grant): return grant
        case .taken(let other):
            throw APIError(
                .conflict, "Another instance has taken the ID",
                detail: "instance_id: registered for \(other.identity?.service ?? "") at \(other.endpointText)")
        }
    }

    private func attempt(
        _ registration: Registration, _ body: RegistrationBody, lease: Int64?, in namespace: Namespace
    ) async throws(RegistryError) -> Attempt {
        let id: String = registration.instance?.id ?? ""
        let isConditional: Bool = body.holder != nil || !body.replaces
        let previous: Entry? =
            isConditional ? try await find(id, in: namespace) : registry.entry(namespace: namespace, id: id)
        var holders = InstanceHolders(of: previous)
        if let previous, !previous.isCopied(by: body) {
            // A holder may change its endpoint, and a client's registration takes precedence over a source.
            let isOwn: Bool = body.holder.map { holders.names.contains($0) } ?? false
            guard body.replaces || isOwn || previous.isFromSource else { return .taken(by: previous) }
            holders = InstanceHolders()
        }
        var grant = Grant(lease: lease)
        if let name = body.holder {
            grant.lease = join(name, &holders, registration, over: previous, lease: lease)
            grant.holders = holders.names
        }
        let key: [UInt8] = registry.layout.primaryKey(service: body.service, id: id)
        let receipt: Receipt = try await writer.apply([
            .put(
                namespace: namespace, key: key, value: .registration(holders.stored(in: registration)),
                lease: body.leaseRequest(milliseconds: grant.lease),
                preconditions: isConditional ? preconditions(over: previous, key: key, body, in: namespace) : [])
        ])
        // The receipt is exact, but that of an external store may lack changes that the mirror received first.
        let candidates: [Entry?] = receipt.changes.map(\.previous) + (registry.isMirror ? [previous] : [])
        for case let entry? in candidates {
            guard let old = entry.identity, old.id.isExactly(id), !old.service.isExactly(body.service) else { continue }
            grant.replaced = entry
        }
        return .granted(grant)
    }

    /// Adds a holder, and returns the lease to grant. Sharing never shortens a lease, because the other holders send
    /// their heartbeats at the pace that it requires.
    private func join(
        _ name: String, _ holders: inout InstanceHolders, _ registration: Registration, over previous: Entry?,
        lease requested: Int64?
    ) -> Int64? {
        let now: Int64 = SystemTime.unixMilliseconds()
        holders.remove(name, now: now)
        var granted: Int64? = requested
        if let previous, !holders.names.isEmpty {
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
        guard let stored = entry.registration else { return false }
        var given: Registration = registration.withHealth(nil)
        given.host = given.host.canonical
        let checks: [HealthCheck] = registration.instance?.health?.checks ?? []
        return InstanceHolders().stored(in: stored).withHealth(nil) == given && checks == (entry.health?.checks ?? [])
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
        let conflict: String?
        do throws(RegistryError) {
            conflict = try await retrying { () async throws(RegistryError) -> String? in
                guard let entry = try await find(id, in: namespace), let stored = entry.registration else {
                    throw .notFound(key: [])
                }
                try ScopedAccess.current?.check(instance: entry)
                if let conflict = patch.conflict(with: entry) { return conflict }
                try await store(patch.applied(to: stored, region: registry.region, defaultTTL: defaultTTL), over: entry)
                return nil
            }
        } catch {
            throw APIError(error, failing: InstancePatch.failure)
        }
        if let conflict { throw APIError(.conflict, InstancePatch.failure, detail: conflict) }
    }

    /// With gossip this must be a put, which no health change on another node overrides. An external store orders all
    /// writes, and Redis compares the value and preserves the deadline only for an amend.
    private func store(_ changed: Registration, over entry: Entry) async throws(RegistryError) {
        let value = PutValue.registration(changed)
        var intent = Intent.put(
            namespace: entry.namespace, key: entry.key, value: value, lease: .keep,
            preconditions: [.modRevision(entry.modRevision)])
        if writer.takesSingleWrites {
            // An amend alone would not be held to the client's quotas.
            _ = try registry.plan([intent])
            intent = .amend(namespace: entry.namespace, key: entry.key, value: value, modRevision: entry.modRevision)
        }
        try await writer.apply([intent])
    }

    // MARK: Renewing and releasing

    /// Renews an instance for one of its holders. Throws `notFound` if that client must register again.
    func renew(_ id: String, holder name: String, in namespace: Namespace) async throws(RegistryError) {
        try await retrying { () async throws(RegistryError) in
            guard let entry = try await find(id, in: namespace) else { throw .notFound(key: []) }
            let stored = InstanceHolders(of: entry)
            var holders: InstanceHolders = self.holders(of: entry)
            let now: Int64 = SystemTime.unixMilliseconds()
            let length: Int64 = registry.leaseInfo(of: entry)?.lengthMilliseconds ?? Self.permanentMilliseconds
            guard holders.renew(name, deadline: now + length, now: now) else { throw .notFound(key: []) }
            guard holders != stored else { return }
            do throws(RegistryError) {
                try await store(holders, in: entry)
            } catch {
                // A store that rejects writes may still accept the renewal.
                if case .preconditionFailed = error { throw error }
            }
        }
        try await writer.renew(namespace: namespace, id: id)
    }

    /// A non-blocking `renew` for a sole holder. Returns false and does nothing in any other case.
    func tryRenew(_ id: String, holder name: String, in namespace: Namespace) -> Bool {
        guard let entry = registry.lookUpForRenewal({ $0.entry(namespace: namespace, id: id) }),
            ScopedAccess.current?.scope.includes(entry) != false, InstanceHolders(of: entry).isOnly(name)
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
        try await retrying { () async throws(RegistryError) -> [String] in
            let found: Entry? = try await find(id, in: namespace)
            var holders: InstanceHolders = self.holders(of: found)
            guard let entry = found, holders.names.contains(name) else { throw .notFound(key: []) }
            holders.remove(name, now: SystemTime.unixMilliseconds())
            if holders.names.isEmpty {
                if await retainIfCrashed(entry, exitStatus: exitStatus) { return [] }
                try await writer.apply([
                    .delete(namespace: namespace, key: entry.key, preconditions: [.modRevision(entry.modRevision)])
                ])
                await didDeregister(entry)
            } else {
                try await store(holders, in: entry)
            }
            return holders.names
        }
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
        var down: Registration = InstanceHolders().stored(in: stored).withHealth(InstanceHealth(results: [crash]))
        down.instance = down.instance?.replacing(status: "DOWN")
        return (try? await store(down, over: entry)) != nil
    }

    private func holders(of entry: Entry?) -> InstanceHolders {
        var holders = InstanceHolders(of: entry)
        guard let entry, entry.lease != nil, holders.names.count > 1 else { return holders }
        let now: Int64 = SystemTime.unixMilliseconds()
        let length: Int64 = registry.leaseInfo(of: entry)?.lengthMilliseconds ?? Self.permanentMilliseconds
        holders.restartIfOutlasted(until: now + length, now: now)
        return holders
    }

    /// Writes the holders as an amend, which does not renew the lease or undo a client's write on another node.
    private func store(_ holders: InstanceHolders, in entry: Entry) async throws(RegistryError) {
        guard let registration = entry.registration else { return }
        try await writer.apply([
            .amend(
                namespace: entry.namespace, key: entry.key, value: .registration(holders.stored(in: registration)),
                modRevision: entry.modRevision)
        ])
    }

    /// Returns the entry for an ID, including one that another node has just written to the external store.
    private func find(_ id: String, in namespace: Namespace) async throws(RegistryError) -> Entry? {
        if let entry = registry.entry(namespace: namespace, id: id) { return entry }
        guard writer.hasContent else {
            throw .unavailable(reason: "the external store has not been loaded yet", retryAfterSeconds: 1)
        }
        try await writer.fetchMissing(namespace: namespace, id: id)
        return registry.entry(namespace: namespace, id: id)
    }

    private func retrying<Value>(_ write: () async throws(RegistryError) -> Value) async throws(RegistryError) -> Value
    {
        for attempt in 0..<Self.maxAttempts {
            do throws(RegistryError) {
                return try await write()
            } catch {
                guard case .preconditionFailed = error else { throw error }
            }
            try? await Task.sleep(for: .milliseconds(Int.random(in: 0...attempt * 10)))
        }
        throw .unavailable(reason: "concurrent writes keep changing the instance", retryAfterSeconds: 1)
    }
}

import APISupport
import Basics
import Catalog
import FeatureAPI
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// Makes instances and policies match the entries of a file. It writes only what differs, and only what its manager has
/// written before.
struct ApplyWriter: Sendable {
    /// What one instance or policy should be.
    enum Target: Sendable {
        case instance(CatalogInstance)
        case policy(CatalogPolicy)
        case noInstance(id: String)
        case noPolicy(service: String)

        var identity: ApplyItem.Identity {
            switch self {
            case .instance(let instance): .instance(id: Array(instance.id.utf8))
            case .noInstance(let id): .instance(id: Array(id.utf8))
            case .policy(let policy): .policy(service: Array(policy.service.utf8))
            case .noPolicy(let service): .policy(service: Array(service.lowercased().utf8))
            }
        }
    }

    private typealias Plan = (result: ApplyResult, intents: [Intent])

    /// Concurrent writes share a disk sync or a round trip to the external store.
    private static let concurrency: Int = 32
    private static let remedy: String = "add --take-over to make it yours"
    private static let unchanged: Plan = (ApplyResult(action: .unchanged), [])

    private let writer: NamespaceWriter
    /// The name from `--managed-by`, or empty.
    private let manager: String
    private let takesOver: Bool

    private var registry: Registry { writer.registry }
    private var tenant: Namespace { writer.tenant }

    init(_ writer: NamespaceWriter, manager: String, takesOver: Bool) {
        (self.writer, self.manager, self.takesOver) = (writer, manager, takesOver)
    }

    /// Throws if the store cannot accept writes at all, or if the token's scope does not cover one.
    func apply(_ targets: [Target]) async throws(APIError) -> [ApplyResult] {
        var plans: [Plan] = []
        for batch in targets.batches(of: Self.concurrency) {
            for outcome in await batch.concurrentMap({ await outcome(of: $0) }) { plans.append(try outcome.get()) }
        }
        if writer.isDryRun {
            warnAboutTwins(in: &plans, of: targets)
            try measure(&plans)
        }
        return plans.map(\.result)
    }

    /// Adds the bytes of all plans to the needs of the first, or refuses a plan that exceeds a limit. They are measured
    /// together, because instances share the memory of their service and tags.
    private func measure(_ plans: inout [Plan]) throws(APIError) {
        // Deletions come last, so they make no room for the writes.
        let puts: [Intent] = plans.filter { $0.result.action != .delete }.flatMap(\.intents)
        guard !puts.isEmpty else { return }
        do throws(RegistryError) {
            plans[0].result.needs.amounts[.bytes] = try registry.growth(by: puts)
        } catch .limitExceeded(let limit, _, _) where limit != "namespace_capacity" {
            let exceeded: [RegistryError?] = plans.map {
                $0.intents.isEmpty ? nil : registry.limitExceeded(by: $0.intents)
            }
            if let first = exceeded.firstIndex(where: { $0 != nil }), let error = exceeded[first] {
                plans[first].result = .refused(APIError(error, failing: "").detail)
            } else if let error = registry.limitExceeded(by: puts) {
                throw APIError(.forbidden, ApplyAPI.failure.message, detail: APIError(error, failing: "").detail)
            }
        } catch {
            // The client checks the capacity for all its requests, and a conflict is resolved by the real run.
        }
    }

    private func outcome(of target: Target) async -> Result<Plan, APIError> {
        func convert(_ error: RegistryError) -> APIError {
            error == .contended
                ? ApplyAPI.failure.with(detail: "another client keeps changing it")
                : APIError(error, failing: ApplyAPI.failure.message)
        }
        do throws(APIError) {
            try await refresh(target)
            var planned: Plan = Self.unchanged
            try await registry.update(through: writer.api.writer, mappingErrors: convert) { () throws(APIError) in
                planned = try plan(target)
                if ScopedAccess.current?.scope.isReadOnly == false {
                    try ScopedAccess.require { access throws(RegistryError) in try access.check(planned.intents) }
                }
                if planned.result.action == .refused { planned.intents = [] }
                return writer.isDryRun ? [] : planned.intents
            }
            return .success(planned)
        } catch {
            if error.retryAfterSeconds != nil || error.message == APIError.permissionDenied { return .failure(error) }
            return .success((.refused(error.detail.isEmpty ? error.message : error.detail), []))
        }
    }

    /// An outdated copy of an external store could make a change look like a repetition.
    private func refresh(_ target: Target) async throws(APIError) {
        guard registry.isMirror else { return }
        func parts(of service: String) -> ([String], Namespace) {
            let keys: [[UInt8]] = RoutingPolicy.Part.allCases.map { RoutingPolicy.key(of: service, part: $0) }
            return (keys.map { String(decoding: $0, as: UTF8.self) }, tenant.with(.policies))
        }
        let (ids, namespace): ([String], Namespace) =
            switch target {
            case .instance(let instance): ([instance.id], tenant)
            case .noInstance(let id): ([id], tenant)
            case .policy(let policy): parts(of: policy.service)
            case .noPolicy(let service): parts(of: service)
            }
        try await writer.api.writer.fetchMissing(ids, in: namespace, failing: ApplyAPI.failure.message)
    }

    // MARK: Planning

    private func plan(_ target: Target) throws(APIError) -> Plan {
        switch target {
        case .instance(let instance): return try plan(instance)
        case .policy(let policy): return try plan(policy)
        case .noInstance(let id):
            guard let entry = registry.entry(namespace: tenant, id: id), entry.managedBy == manager else {
                return Self.unchanged
            }
            return (ApplyResult(action: .delete), [.delete(entry)])
        case .noPolicy(let service):
            guard registry.policy(of: service, in: tenant)?.managedBy == manager else { return Self.unchanged }
            return (ApplyResult(action: .delete), RoutingPolicy.delete(of: service, in: tenant))
        }
    }

    private func plan(_ wanted: CatalogInstance) throws(APIError) -> Plan {
        let holder: Entry? = registry.entry(namespace: tenant, id: wanted.id)
        // The etcd store moves an instance to its hidden key while it must not resolve.
        let hidden: [UInt8] = registry.layout.hiddenKey(service: wanted.service, id: wanted.id)
        let key: [UInt8] =
            holder?.key == hidden ? hidden : registry.layout.primaryKey(service: wanted.service, id: wanted.id)
        let atKey: Entry? = registry.entry(namespace: tenant, key: key)
        let current: Entry? = holder ?? atKey

        // A bare zone retains its region, so that the nodes of other regions find no difference.
        let region: String? = current?.instance?.locality.flatMap { $0.region.isEmpty ? nil : $0.region }
        var registration: Registration = wanted.registration.withDefault(region: region ?? registry.region)
        registration.instance = registration.instance.map { $0.replacing(status: $0.status.uppercased()) }
        registration.instance?.managedBy = manager
        if registration.ttl == 0 { registration.ttl = writer.api.health.ttl(for: wanted.checks) }

        var result = ApplyResult(action: .create)
        if let current {
            result = change(changes(from: current, to: registration, checks: wanted.checks), of: current.managedBy)
            guard result.action != .unchanged else { return Self.unchanged }
        }
        guard case .write(let admitted, _, _) = try writer.admit(wanted.checks, runBy: nil, home: nil, as: registration)
        else {
            let remedy: String = "run the apply on the node that should probe it, with --server 127.0.0.1:PORT"
            return (.refused("only a local client may add a check of a loopback address; \(remedy)"), [])
        }
        if current?.isFromSource != false { result.needs.amounts[.instances] = 1 }
        if writer.isDryRun, let current { result.warnings = warnings(about: admitted, replacing: current) }
        for case let entry? in [holder, atKey] { result = refusal(toReplace: entry, by: wanted) ?? result }
        return (result, Intent.put(.registration(admitted), at: key, in: tenant, lease: .permanent, over: current))
    }

    /// Warns about each new instance whose service already has one at its address. It reads each host only once.
    private func warnAboutTwins(in plans: inout [Plan], of targets: [Target]) {
        var byHost: [ServiceHost: [Int: [Entry]]] = [:]
        for (index, target) in targets.enumerated() where plans[index].result.action == .create {
            guard case .instance(let new) = target else { continue }
            let host: ServiceHost = new.registration.host
            if byHost[host] == nil {
                byHost[host] = Dictionary(grouping: registry.instances(on: host, in: tenant)) {
                    $0.registration?.port ?? 0
                }
            }
            guard
                let twin = byHost[host]?[new.registration.port]?.first(where: { $0.identity?.service == new.service }),
                let id = twin.identity?.id
            else { continue }
            let isDrained: Bool = twin.health?.drain.map { $0.host == nil } == true
            plans[index].result.warnings.append(
                "the instance \(id) has the same address" + (isDrained ? ", and its drain does not cover this one" : "")
            )
        }
    }

    private func warnings(about new: Registration, replacing current: Entry) -> [String] {
        if let origin = current.sourceOrigin { return ["an undo will not return it to the \(origin.source) source"] }
        guard let old = current.health, old.localRegistrant != nil, let node = new.instance?.health?.node,
            !node.isEmpty,
            node != old.node
        else { return [] }
        return ["its check of a local address moves from node \(old.node) to \(node)"]
    }

    private func changes(from entry: Entry, to wanted: Registration, checks: [HealthCheck]) -> [FieldChange] {
        func fields(_ registration: Registration?, origin: String, lease: String) -> JSONValue {
            let own: JSONValue? = registration.map { CatalogInstance.json(of: $0, checks: []) }
            // The ID is what both have in common, even if only one of them would derive it.
            let listed: [(String, JSONValue)] = own?.objectValue?.filter { $0.0 != "instance_id" } ?? []
            return .object([("status", "UP")] + listed + [("source", .string(origin)), ("lease", .string(lease))])
        }
        let origin: String? = entry.sourceOrigin?.source ?? (entry.storedValue == nil ? entry.instance?.origin : nil)
        // The lease of a discovered instance is internal.
        let lease: String? = (entry.isFromSource ? nil : entry.lease).map {
            "\((registry.lease($0)?.lengthMilliseconds ?? 0) / 1_000)s"
        }
        let storedChecks: [HealthCheck] = entry.health?.checks ?? []
        var (stored, wanted): (Registration?, Registration) = (entry.registration, wanted)
        // A TTL that is derived from the checks is not reported separately.
        if stored?.ttl == writer.api.health.ttl(for: storedChecks), wanted.ttl == writer.api.health.ttl(for: checks) {
            stored?.ttl = 0
            wanted.ttl = 0
        }
        return FieldChange.all(
            from: fields(stored, origin: origin ?? SkyDNSMessage.etcdOrigin, lease: lease ?? "never"),
            to: fields(wanted, origin: InstanceDetails.httpOrigin, lease: "never"))
            + FieldChange.all(from: storedChecks, to: checks)
    }

    private func plan(_ wanted: CatalogPolicy) throws(APIError) -> Plan {
        guard wanted.policy.failoverSites.isEmpty || tenant == .default else {
            return (.refused("site_failover: only the default namespace can use other sites"), [])
        }
        var result = ApplyResult(action: .create)
        if let current = registry.policy(of: wanted.service, in: tenant) {
            result = change(FieldChange.all(from: current.json, to: wanted.policy.json), of: current.managedBy)
            guard result.action != .unchanged else { return Self.unchanged }
            if current.managedBy != manager, !takesOver {
                result = .refused("it belongs to \(Self.owner(current.managedBy)); \(Self.remedy)")
            }
        }
        var policy: RoutingPolicy = wanted.policy
        policy.managedBy = manager
        if result.action == .create { result.needs.amounts[.policies] = 1 }
        return (result, try writer.put(policy, of: wanted.service))
    }

    // MARK: Managers

    /// Without a name there is nothing to remember, so an entry that already matches retains its manager.
    private func change(_ fields: [FieldChange], of current: String?) -> ApplyResult {
        guard !fields.isEmpty || current != manager && !manager.isEmpty else { return Self.unchanged.result }
        let adoption = FieldChange(
            name: "managed_by", before: current.map(JSONValue.string) ?? .null, after: .string(manager))
        return ApplyResult(action: .change, fields: fields + (current == manager ? [] : [adoption]))
    }

    private func refusal(toReplace entry: Entry, by wanted: CatalogInstance) -> ApplyResult? {
        let otherService: String? = entry.identity.flatMap { $0.service.isExactly(wanted.service) ? nil : $0.service }
        // Files without a name may be anyone's, so an ID in another service is more likely a clash than a rename.
        guard !takesOver, entry.managedBy != manager || manager.isEmpty && otherService != nil else { return nil }
        let owner: String = entry.sourceOrigin.map { "the \($0.source) source" } ?? Self.owner(entry.managedBy)
        guard let otherService else { return .refused("it belongs to \(owner); \(Self.remedy)") }
        return .refused(
            "its ID is that of the instance \(otherService) \(entry.endpointText), which belongs to \(owner); choose "
                + "another instance_id, or add --take-over to replace that instance")
    }

    private static func owner(_ manager: String?) -> String {
        manager.map { $0.isEmpty ? "an apply without --managed-by" : "--managed-by \($0)" } ?? "a client"
    }
}

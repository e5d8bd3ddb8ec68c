import Basics
import JSON
import RegistryStore

/// The mapping between Consul's checks and the store's typed health.
///
/// The checks in `extra` are authoritative, because earlier versions read and write only those. The typed health is
/// derived from them on every write, so that other APIs can show why a service is down.
extension ServiceRecord {
    /// What a service's health depends on, apart from the service itself.
    struct HealthContext {
        let nodeChecks: [Check]
        /// Unix milliseconds.
        let now: Int64
        /// The store's limit for one registration.
        let maxBytes: Int
    }

    /// The stored checks followed by the derived ones.
    var shownChecks: [Check] { checks + derivedChecks }

    /// The ID of the derived check that shows a status other than `UP`.
    var statusCheckID: String { "_status:\(id)" }

    func statusCheck(output: String) -> Check {
        Check(id: statusCheckID, name: "Registered status", status: .critical, output: output)
    }

    // MARK: Reading

    /// Reads an instance as clients see it. The record must not be stored.
    init?(_ entry: Entry, showing local: LocalResults) {
        self.init(local.shown(entry))
        for result in local.results(of: entry) ?? [] {
            guard let index = checks.firstIndex(where: { $0.id == result.id }) else { continue }
            checks[index].status = Check.Status(result.state)
            checks[index].output = result.output
            if checks.status == .critical { derivedChecks.removeAll { [statusCheckID] in $0.id == statusCheckID } }
        }
    }

    /// Returns `agentFailedSince` without parsing `extra`.
    static func agentFailedSince(_ health: InstanceHealth?) -> Int64? {
        health?.results.first { $0.type == CheckResult.nodeType && $0.id == Check.agentFailure.id }?.since
    }

    /// Returns true if the typed health proves that `settledChecks` has a TTL check with this status and output, which
    /// spares parsing `extra`. It cannot prove that for an output that it may have truncated.
    static func isSettled(_ entry: Entry, check id: String, status: Check.Status, shortOutput output: String) -> Bool {
        // Truncation drops up to three bytes of an incomplete character.
        guard output.utf8.count < shortOutputBytes - 3, entry.storedValue == nil, entry.lease == nil,
            let instance = entry.instance, instance.origin == origin, let results = instance.health?.results,
            results.allSatisfy(\.state.isHealthy), let result = results.first(where: { $0.id == id })
        else { return false }
        return result.type == "ttl" && Check.Status(result.state) == status
            && result.output == output && instance.extra?.contains(text: #"Adopted":true"#) == false
    }

    /// Sets the properties that depend on the instance's status and typed health. The checks must have been read.
    mutating func readHealth(of instance: InstanceAttributes) {
        health = instance.health
        readOwnerStatus(of: instance)
        if instance.origin == Self.origin {
            agentFailedSince = Self.agentFailedSince(health)
        } else {
            derivedChecks = (health?.results ?? []).map { Check($0, service: id) }
        }
        if let drain = health?.drain, !checks.contains(where: \.isMaintenance) {
            derivedChecks.append(Check(drain, service: id))
        }
        if !instance.isAnswering, !isCritical, derivedChecks.status != .critical {
            derivedChecks.append(statusCheck(output: "the instance status is \(instance.status)"))
        }
    }

    /// Sets `ownerStatus`. Without typed results, `DOWN` next to a critical check is the effect of that check.
    mutating func readOwnerStatus(of instance: InstanceAttributes) {
        let isDerived = instance.ownerStatus == "DOWN" && isCritical && instance.health?.results.isEmpty != false
        ownerStatus = isDerived ? "UP" : instance.ownerStatus
    }

    // MARK: Writing

    /// The longest output in a typed result. The Consul API shows the whole output.
    private static let maxResultBytes = 1_024
    /// The longest output in the typed result of a service that is close to the size limit.
    private static let shortOutputBytes = 96
    /// The room that full results leave for a drain, which the store adds later.
    private static let drainBytes = 2 * Drain.maxReasonBytes

    /// Returns `base` with this service's `extra`, status and typed health.
    ///
    /// The result loses detail as needed to fit the size limit: first the results other than the worst, then the end of
    /// the outputs, and finally the typed health, which leaves the format of earlier versions.
    ///
    /// - Parameter known: The stored service, if there is one.
    func registration(from base: Registration, replacing known: ServiceRecord?, _ context: HealthContext)
        -> Registration
    {
        let results = results(replacing: known, context)
        let full = registration(from: base, results: results)
        if full.sizeBound <= context.maxBytes - Self.drainBytes { return full }

        var essential = results.filter { $0.type == CheckResult.nodeType }
        if var worst = results.filter({ $0.type != CheckResult.nodeType }).max(by: { $0.state < $1.state }) {
            worst.output = Check.truncated(output: worst.output, to: Self.shortOutputBytes)
            essential.append(worst)
        }
        var record = self
        for limit in Check.OutputLimit.steps {
            record.checks.shortenOutputs(to: limit)
            let reduced = record.registration(from: base, results: essential)
            if reduced.sizeBound <= context.maxBytes { return reduced }
        }
        let untyped = record.untypedRegistration(from: base)
        if untyped.sizeBound <= context.maxBytes { return untyped }
        record.isOfAgent = false
        return record.untypedRegistration(from: base)
    }

    /// Returns `base` in the format of earlier versions, in which the status itself reflects the checks.
    func untypedRegistration(from base: Registration) -> Registration {
        var record = self
        if agentFailedSince != nil { record.isNodeCritical = true }
        if isCritical, ownerStatus == "UP" { record.ownerStatus = "DOWN" }
        return record.registration(from: base, results: [])
    }

    private func registration(from base: Registration, results: [CheckResult]) -> Registration {
        var registration: Registration = base.withHealth(nil)
        registration.instance = registration.instance?.replacing(status: ownerStatus)
        registration.instance?.apiFields = extra.objectValue ?? []
        let hasAgent = !results.isEmpty && (isOfAgent || checks.contains(where: \.isOfAgent))
        return registration.withHealth(
            InstanceHealth(results: results, node: hasAgent ? node : health?.node ?? "", drain: health?.drain))
    }

    private func results(replacing known: ServiceRecord?, _ context: HealthContext) -> [CheckResult] {
        let previous = Dictionary((health?.results ?? []).map { ($0.id, $0) }) { first, _ in first }
        let knownStatuses = known?.checks.statuses ?? [:]
        func result(of check: Check, id: String, knownStatus: Check.Status?) -> CheckResult {
            let output = Check.truncated(output: check.output, to: Self.maxResultBytes)
            var result = CheckResult(
                id: id, type: check.resultType, state: check.state, output: output, since: context.now)
            if let old = previous[id] {
                if old.state == result.state { (result.since, result.isPending) = (old.since, old.isPending) }
            } else {
                if knownStatus == check.status { result.since = 0 }
                result.isPending = check.isOfAgent && result.state == .critical && knownStatus ?? .critical == .critical
            }
            return result
        }
        var results = checks.map { result(of: $0, id: $0.id, knownStatus: knownStatuses[$0.id]) }
        let ids = Set(checks.map(\.id))
        for check in context.nodeChecks {
            let id = ids.contains(check.id) ? "node:\(check.id)" : check.id
            // A new output of a node's check must not rewrite all of its services.
            let unchanged = previous[id].flatMap { $0.state == check.state ? $0 : nil }
            results.append(unchanged ?? result(of: check, id: id, knownStatus: nil))
        }
        guard let agentFailedSince else { return results }
        let failure = CheckResult(
            id: Check.agentFailure.id, type: CheckResult.nodeType, state: .critical, output: Check.agentFailure.output,
            since: agentFailedSince)
        return [failure] + results
    }

    /// Takes over what a new registration retains from the stored service.
    ///
    /// - Parameters:
    ///   - retainsChecks: Whether to retain the checks that the new registration lacks.
    ///   - retainsStatuses: Whether checks that exist in both retain their status.
    mutating func inherit(from known: ServiceRecord, checks retainsChecks: Bool, statuses retainsStatuses: Bool) {
        (health, agentFailedSince) = (known.health, known.agentFailedSince)
        // A catalog write does not change who defined the service, and a file replaces the checks that it defined.
        let replacesFileChecks = isFromFile
        let (oldChecks, newChecks) = (known.checks.byID, checks.byID)
        if !isOfAgent {
            (isOfAgent, isFromFile) = (known.isOfAgent, known.isFromFile)
            checks = checks.map { $0.writtenToCatalog(over: oldChecks[$0.id]) }
            let original = known.isOfAgent ? known.agentDefinition ?? known.definitionText : nil
            if let original, original != definitionText { agentDefinition = original }
        }
        for index in checks.indices where retainsStatuses {
            guard let old = oldChecks[checks[index].id] else { continue }
            (checks[index].status, checks[index].output) = (old.status, old.output)
        }
        guard retainsChecks else { return }
        checks += known.checks.filter { newChecks[$0.id] == nil && !(replacesFileChecks && $0.isFromFile) }
    }
}

extension Check {
    /// Consul's check of a node whose agent has failed.
    static let agentFailure = Check(
        id: "serfHealth", name: "Serf Health Status", status: .critical, output: "Agent not live or unreachable")

    var state: HealthState {
        switch status {
        case .passing: .passing
        case .warning: .warning
        case .critical: isMaintenance ? .maintenance : .critical
        }
    }

    /// The `CheckResult.type`. A check whose status is set through the catalog API is `external`.
    var resultType: String { isOfAgent ? type : isMaintenance ? "maintenance" : "external" }

    /// Creates the check that shows a result of an instance from another API.
    fileprivate init(_ result: CheckResult, service: String) {
        self.init(
            id: "service:\(service):\(result.id)", name: result.id, status: Status(result.state), output: result.output)
        type = result.type == HealthCheck.Kind.https.rawValue ? HealthCheck.Kind.http.rawValue : result.type
    }

    /// Creates the check that shows a drain. Consul's tools read the reason from `Notes`.
    init(_ drain: Drain, service: String) {
        let reason = drain.reason.isEmpty ? "drained" : drain.reason
        self.init(
            id: Self.serviceMaintenance + service, name: Self.serviceMaintenanceName, status: .critical, output: reason)
        (notes, type) = (reason, Self.maintenanceType)
    }
}

extension Check {
    /// The longest outputs in a service or node that is close to its size limit.
    struct OutputLimit {
        let passingBytes: Int
        let failingBytes: Int

        /// The limits to try in turn. Passing checks lose their output first, because it explains no failure.
        static let steps: [OutputLimit] = [
            (.max, .max), (maxOutputBytes, maxOutputBytes), (1_024, maxOutputBytes), (96, maxOutputBytes), (96, 1_024),
            (96, 96), (0, 96), (0, 0),
        ].map { (passing: Int, failing: Int) in OutputLimit(passingBytes: passing, failingBytes: failing) }
    }
}

extension [Check] {
    mutating func shortenOutputs(to limit: Check.OutputLimit) {
        for index in indices {
            let maxBytes = self[index].status == .passing ? limit.passingBytes : limit.failingBytes
            self[index].output = Check.truncated(output: self[index].output, to: maxBytes)
        }
    }
}

extension Check.Status {
    init(_ state: HealthState) { self = Self(rawValue: state.rawValue) ?? .critical }
}

extension Registration {
    /// An upper bound on the size that the store compares with its limit.
    fileprivate var sizeBound: Int {
        guard let instance else { return 0 }
        let texts = [
            instance.service, instance.id, instance.status, instance.endpointType, instance.endpoint, instance.origin,
            host.text, text, group,
        ]
        // The store counts 16 bytes of overhead for each tag.
        let textBytes = (texts + instance.tags).reduce(0) { $0 + $1.utf8.count + 16 }
        return textBytes + (instance.metadata?.count ?? 0) + (instance.storedExtra?.count ?? 0)
    }
}

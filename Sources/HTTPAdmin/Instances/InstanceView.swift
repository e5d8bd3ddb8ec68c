import APISupport
import Basics
import DNSServer
import HTTPServer
import JSON
import RegistryStore

/// An entry as the HTTP API presents it, regardless of which API wrote it.
struct InstanceView {
    let id: String
    let service: String
    let tags: [String]
    /// The effective status, which includes the effect of checks and drains.
    let status: String
    private let entry: Entry
    private let registration: Registration
    private let lease: LeaseInfo?
    /// The lease length in seconds, if an external registry owns the lease.
    private let externalLeaseSeconds: Int64?
    private let isStatic: Bool
    private let hasLocalResults: Bool
    private let names: DNSNames?
    /// Whether it is already known that the default fields need no DNS names. See `DNSNames.add(to:listing:)`.
    var hasUsualNames: Bool = false
    /// The effects of the policy on the instance's service. Set them if the fields `needsPolicyEffects`.
    var policyEffects: PolicyEffects?

    var host: ServiceHost { registration.host }

    /// Returns nil if the entry's value or key does not describe a service instance.
    init?(_ entry: Entry, in registry: Registry, names: DNSNames?, showing local: LocalResults = LocalResults()) {
        hasLocalResults = local.results(of: entry) != nil
        let entry: Entry = local.shown(entry)
        guard let registration = entry.registration, let identity = registry.identity(of: entry) else { return nil }
        self.entry = entry
        self.registration = registration
        self.names = names
        id = identity.id
        service = identity.service
        tags = identity.tags
        status = entry.status
        // Discovered instances have no heartbeats unless they mirror another registry. Their local lease is an
        // implementation detail and is not shown.
        externalLeaseSeconds = entry.mirroredLeaseSeconds
        isStatic = entry.lease == nil || entry.isFromSource && externalLeaseSeconds == nil
        lease = isStatic ? nil : registry.leaseInfo(of: entry)
    }

    /// Whether the entry was last written through an etcd API. If so, only that API may update it.
    var isWrittenByEtcd: Bool { entry.storedValue != nil }

    var isHealthy: Bool { entry.isHealthy }
    var healthState: HealthState { entry.health?.state ?? .passing }

    /// Whether a list without a filter includes the instance. As in Amalgam8, such a list includes instances whose
    /// status belongs to another API, such as a Eureka instance or a Consul service that is `DOWN`.
    var isDiscoverable: Bool {
        if let health = entry.health, health.drain != nil || !health.checks.isEmpty && !health.state.isHealthy {
            return false
        }
        return entry.health?.crash == nil && status != "STARTING" && status != "OUT_OF_SERVICE"
    }

    /// The status that the owner set. A plain SkyDNS value has none, which counts as `UP`.
    private var ownerStatus: String { registration.instance?.ownerStatus ?? "UP" }

    /// Appends the instance as a JSON object with the chosen fields.
    ///
    /// - Parameter omitsEmptyHealth: Whether the default fields omit `health` for an instance that has no checks and is
    ///   not drained. Amalgam8's lists do, so that they match the original's responses.
    /// - Returns: The range of the writer's bytes that changes with each heartbeat.
    @discardableResult
    func write(_ fields: InstanceFields, omitsEmptyHealth: Bool = false, into json: inout JSONWriter) -> Range<Int> {
        json.beginObject()
        json.member("id", id)
        if fields.wants(.serviceName) { json.member("service_name", service) }
        json.name("endpoint")
        json.beginObject()
        json.member("type", endpointType)
        json.member("value", entry.endpointText)
        json.endObject()
        if fields.wants(.ttl), let lease {
            json.member("ttl", externalLeaseSeconds ?? LeasePolicy.displaySeconds(lease.lengthMilliseconds))
        }
        if fields.wants(.status), !status.isEmpty { json.member("status", status) }
        if fields.wants(.metadata), let metadata = registration.instance?.metadata {
            json.name("metadata")
            json.raw(metadata)
        }
        let start: Int = json.count
        if fields.wants(.lastHeartbeat), let lastHeartbeat { json.member("last_heartbeat", lastHeartbeat) }
        let heartbeat: Range<Int> = start..<json.count
        if fields.wants(.tags), !tags.isEmpty { json.member("tags", tags) }
        writeExtensions(fields, into: &json)
        if entry.health != nil || fields.selected != nil || !omitsEmptyHealth { writeHealth(fields, into: &json) }
        json.endObject()
        return heartbeat
    }

    private func writeHealth(_ fields: InstanceFields, into json: inout JSONWriter) {
        let health = entry.health ?? InstanceHealth()
        if fields.selected?.contains(.ownerStatus) ?? (ownerStatus != status) {
            json.member("owner_status", ownerStatus)
        }
        if fields.wants(.checks), !health.checks.isEmpty {
            // The operator configures the checks of a source, and their headers may hold credentials.
            var checks = entry.isFromSource ? health.checks.map(\.withRedactedHeaders) : health.checks
            if ScopedAccess.hidesChecks(of: entry) { checks = checks.map(\.withoutCredentials) }
            json.member("checks", json: .array(checks.map(\.json)))
        }
        if fields.wants(.health) { json.member("health", health) }
    }

    private func writeExtensions(_ fields: InstanceFields, into json: inout JSONWriter) {
        // A client that writes the instance back without the marker gets 1, whereas 0 would select the default.
        if fields.wants(.priority), registration.priority != 0 {
            json.member("priority", Int64(registration.priority))
            if registration.srvPriority == 0 { json.member("zero_priority", json: true) }
        }
        if fields.wants(.weight), registration.weight != 0 {
            json.member("weight", Int64(registration.weight))
            if registration.srvWeight == 0 { json.member("zero_weight", json: true) }
        }
        if fields.wants(.locality) || fields.wants(.dns) { writeLocality(isForDNS: fields.wants(.dns), into: &json) }
        if fields.wants(.text), !registration.text.isEmpty { json.member("text", registration.text) }
        if fields.wants(.ttlAnswer), registration.ttl != 0 { json.member("ttl_answer", Int64(registration.ttl)) }
        let includesKey = fields.selected?.contains(.key) ?? isWrittenByEtcd
        if includesKey { json.member("key", String(decoding: entry.key, as: UTF8.self)) }
        if fields.wants(.managedBy), let name = entry.managedBy { json.member("managed_by", name) }
        if fields.wants(.source) { json.member("source", source) }
        writeDNS(fields, into: &json)
    }

    /// - Parameter isForDNS: Whether to add `dns_locality` if this node's settings complete or supply the locality.
    private func writeLocality(isForDNS: Bool, into json: inout JSONWriter) {
        let stated: Locality? = registration.instance?.locality
        if let stated { json.member("locality", stated.description) }
        guard isForDNS, let used = names?.served?.localities.locality(of: registration), used != stated else { return }
        json.member("dns_locality", used.description)
    }

    private var source: String {
        isWrittenByEtcd ? SkyDNSMessage.etcdOrigin : registration.instance?.origin ?? SkyDNSMessage.etcdOrigin
    }

    /// Appends the `dns`, `standby`, `share`, `dns_reason` and `dns_names` fields.
    private func writeDNS(_ fields: InstanceFields, into json: inout JSONWriter) {
        guard fields.wants(.dns) || fields.wants(.dnsReason) || fields.wants(.dnsNames) else { return }
        if fields.selected == nil, omitsDNSFields { return }
        let hasDomain = names?.hasDomain(entry.namespace) ?? true
        let resolvingNames = hasDomain ? names?.ofEntry(entry) : nil
        // A fail-open policy can make a critical instance resolve.
        let failsOpen = healthState == .critical && resolvingNames?.isEmpty == false
        var unresolvedReason = failsOpen ? nil : registration.unresolvedReason
        if unresolvedReason != nil, hasLocalResults, healthState == .critical {
            unresolvedReason = "the instance fails a check on this node, which cannot store or confirm the failure yet"
        } else if unresolvedReason == nil, !hasDomain {
            unresolvedReason = "the namespace has no DNS domain; assign one with --namespace-domain"
        } else if unresolvedReason == nil, resolvingNames?.isEmpty == true {
            unresolvedReason =
                "the instance has no DNS name: its key or names are too long, or outside the served domains"
        }
        if fields.wants(.dns) {
            json.name("dns")
            json.bool(unresolvedReason == nil)
            if policyEffects?.standbys.contains(entry.key) == true { json.member("standby", json: .bool(true)) }
            if let share = policyEffects?.shares[entry.key] { json.member("share", json: .number("\(share)")) }
        }
        if fields.wants(.dns) || fields.wants(.dnsReason), let unresolvedReason {
            json.member("dns_reason", unresolvedReason)
        }
        if fields.wants(.dnsNames), let resolvingNames { json.member("dns_names", resolvingNames) }
    }

    /// Appends the fields of a registration response that a plain instance does not have: its locality, its health,
    /// and the DNS fields unless it resolves as expected.
    func writeRegistrationExtensions(into json: inout JSONWriter) {
        writeLocality(isForDNS: false, into: &json)
        if !omitsDNSFields || !healthState.isHealthy {
            writeDNS(InstanceFields(selected: [.dns, .dnsNames]), into: &json)
        }
        if let health = entry.health { json.member("health", health) }
    }

    /// Whether the instance resolves under its service name, or does not resolve only because of its status. In those
    /// cases responses match Amalgam8's, without DNS fields.
    private var omitsDNSFields: Bool {
        guard let names, !hasUsualNames else { return true }
        guard names.hasDomain(entry.namespace) else { return false }
        if !entry.isHealthy || names.isUsual(entry) { return true }
        return DNSNames.isExpected(names.ofEntry(entry), of: service)
    }

    private var endpointType: String {
        guard let type = registration.instance?.endpointType, !type.isEmpty else { return "tcp" }
        return type
    }

    /// Nil if the lease was removed with the entry, as in expiry and deregistration events.
    private var lastHeartbeat: String? {
        if let lease { return CivilTime(unixMilliseconds: lease.renewedAt).rfc3339 }
        return isStatic ? GoText.zeroTime : nil
    }
}

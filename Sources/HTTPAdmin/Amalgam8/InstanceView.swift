import HTTPServer
import RegistryStore

/// One entry as the HTTP dialects show it, whichever door wrote it.
struct InstanceView {
    let id: String
    let service: String
    let tags: [String]
    let status: String
    private let entry: Entry
    private let registration: Registration
    private let lease: LeaseInfo?
    /// Where another registry counts the lease: how long it is there.
    private let elsewhere: Int64?
    private let isStatic: Bool
    private let names: DNSNames?

    /// Nil for entries that are no service, or whose key is none.
    init?(_ entry: Entry, in registry: Registry, names: DNSNames?) {
        guard let registration = entry.registration, let identity = registry.identity(of: entry) else { return nil }
        self.entry = entry
        self.registration = registration
        self.names = names
        id = identity.id
        service = identity.service
        tags = identity.tags
        // A plain SkyDNS value has no status and is answered.
        status = registration.instance.map(\.status) ?? "UP"
        // What a catalog brought has no heartbeats, unless it is another registry's. How long it would stay without
        // a node that sees it is our matter.
        elsewhere = entry.leaseSecondsElsewhere
        isStatic = entry.lease == nil || entry.isFromCatalog && elsewhere == nil
        lease = isStatic ? nil : registry.leaseInfo(of: entry)
    }

    /// Whether an etcd door wrote the entry as it is now; only that door may change it.
    var isForeign: Bool { entry.storedValue != nil }

    /// Appends the instance as a JSON object with the chosen fields.
    func write(_ fields: InstanceFields, into json: inout JSONOutput) {
        json.beginObject()
        json.member("id", id)
        if fields.wants(.serviceName) { json.member("service_name", service) }
        json.name("endpoint")
        json.beginObject()
        json.member("type", endpointType)
        json.member("value", endpoint)
        json.endObject()
        if fields.wants(.ttl), let lease {
            json.member("ttl", elsewhere ?? LeasePolicy.shownSeconds(lease.lengthMilliseconds))
        }
        if fields.wants(.status), !status.isEmpty { json.member("status", status) }
        if fields.wants(.metadata), let metadata = registration.instance?.metadata {
            json.name("metadata")
            json.raw(metadata)
        }
        if fields.wants(.lastHeartbeat), let lastHeartbeat { json.member("last_heartbeat", lastHeartbeat) }
        if fields.wants(.tags), !tags.isEmpty { json.member("tags", tags) }
        writeExtensions(fields, into: &json)
        json.endObject()
    }

    private func writeExtensions(_ fields: InstanceFields, into json: inout JSONOutput) {
        if fields.wants(.priority), registration.priority != 0 { json.member("priority", Int64(registration.priority)) }
        if fields.wants(.weight), registration.weight != 0 { json.member("weight", Int64(registration.weight)) }
        if fields.wants(.text), !registration.text.isEmpty { json.member("text", registration.text) }
        if fields.wants(.ttlAnswer), registration.ttl != 0 { json.member("ttl_answer", Int64(registration.ttl)) }
        let isKeyAsked = fields.chosen?.contains(.key) ?? isForeign
        if isKeyAsked { json.member("key", String(decoding: entry.key, as: UTF8.self)) }
        if fields.wants(.source) { json.member("source", source) }
        writeDNS(fields, into: &json)
    }

    private var source: String {
        isForeign ? SkyDNSMessage.etcdOrigin : registration.instance?.origin ?? SkyDNSMessage.etcdOrigin
    }

    /// Appends what the DNS does with the instance, as members of an object.
    private func writeDNS(_ fields: InstanceFields, into json: inout JSONOutput) {
        guard fields.wants(.dns) || fields.wants(.dnsReason) || fields.wants(.dnsNames) else { return }
        if fields.chosen == nil, isAsExpected { return }
        let hasDomain = names?.hasDomain(entry.namespace) ?? true
        let answering = hasDomain ? names?.ofEntry(entry) : nil
        var silence = registration.silence
        if silence == nil, !hasDomain {
            silence = "the namespace has no DNS domain; assign one with --namespace-domain"
        } else if silence == nil, answering?.isEmpty == true {
            silence = "the instance has no DNS name: its key or names are too long, or outside the served domains"
        }
        if fields.wants(.dns) {
            json.name("dns")
            json.bool(silence == nil)
        }
        if fields.wants(.dns) || fields.wants(.dnsReason), let silence { json.member("dns_reason", silence) }
        if fields.wants(.dnsNames), let answering { json.member("dns_names", answering) }
    }

    /// Appends the same for whoever registers, unless it is what he expects.
    func writeUnexpectedDNS(into json: inout JSONOutput) {
        guard !isAsExpected else { return }
        writeDNS(InstanceFields(chosen: [.dns, .dnsNames]), into: &json)
    }

    /// Whether the DNS answers at the name of the service, or is silent because of the status. Then answers are those
    /// of Amalgam8's registry, without a member more.
    private var isAsExpected: Bool {
        guard let names else { return true }
        guard names.hasDomain(entry.namespace) else { return false }
        if let instance = registration.instance, !instance.isAnswering { return true }
        return DNSNames.isExpected(names.ofEntry(entry), of: service)
    }

    private var endpointType: String {
        guard let type = registration.instance?.endpointType, !type.isEmpty else { return "tcp" }
        return type
    }

    private var endpoint: String {
        if let endpoint = registration.instance?.endpoint, !endpoint.isEmpty { return endpoint }
        return SkyDNSMessage.defaultEndpoint(registration.host, registration.port)
    }

    /// Nil when the lease has gone with the entry, as in events of its end.
    private var lastHeartbeat: String? {
        if let lease { return CivilTime(unixMilliseconds: lease.renewedAt).rfc3339 }
        return isStatic ? GoText.zeroTime : nil
    }
}

import APISupport
import DNSServer
import JSON
import RegistryStore

/// What other sites learn about an instance. It has no lease or check output, so those cause no traffic.
struct ExportedInstance: Equatable, Sendable {
    struct Key: Hashable, Sendable {
        let service: String
        let id: String
    }

    let key: Key
    let host: ServiceHost
    let port: Int
    let endpointType: String
    let isHealthy: Bool
    let priority: Int
    let weight: Int?
    /// Whether SRV records have a percentage in place of the weight.
    let isWeightScaled: Bool
    /// In seconds; 0 if the instance has none of its own.
    let ttl: UInt32
    let locality: Locality?
    /// See `SiteCopy`.
    let subdomains: [String]
    let tags: [String]
    var text: String
    let isMail: Bool
    /// Whether the service's policy returns only the best priority.
    var hasFailover: Bool = false
    /// Whether its lease has expired, and the exporting node preserves it. Followers up to 0.4.0 ignore that.
    var isPreserved: Bool = false
    /// See `NameOwner.hasExactCase`. It is set only for uppercase names, and sites up to 0.4.0 never set it.
    var hasExactCase: Bool = false
    /// See `ExportDetails`.
    var details: [UInt8]?

    /// Returns the form for a copy. That is `known` if nothing has changed, so that two copies share its memory.
    ///
    /// - Parameter now: Unix milliseconds.
    func copied(replacing known: SiteCopy.Instance?, now: Int64) -> SiteCopy.Instance {
        let entry = Entry(
            detached: registration, value: details, created: known?.entry.createRevision ?? now,
            modified: max(now, (known?.entry.modRevision ?? 0) + 1))
        let new = SiteCopy.Instance(
            entry: isPreserved ? entry.preserved() : entry, subdomains: subdomains, hasFailover: hasFailover,
            hasExactCase: hasExactCase)
        return known.flatMap { $0.hasSameContent(as: new) ? $0 : nil } ?? new
    }

    private var registration: Registration {
        var attributes = InstanceAttributes(
            service: key.service, id: key.id, tags: tags, status: isHealthy ? "UP" : "DOWN", endpointType: endpointType,
            endpoint: "", origin: isWeightScaled ? "site" : "amalgam8")
        attributes.explicitLocality = locality
        var registration = Registration(
            host: host, port: port, text: text, mail: isMail, ttl: min(ttl == 0 ? .max : ttl, PeerSites.maxTTL),
            instance: attributes)
        registration.srvPriority = priority
        registration.srvWeight = weight
        return registration
    }

    /// Writes all fields but the key.
    func write(into json: inout JSONWriter) {
        json.member("host", host.text)
        json.member("port", Int64(port))
        json.member("protocol", endpointType)
        json.member("healthy", json: .bool(isHealthy))
        json.member("priority", Int64(priority))
        if let weight { json.member("weight", Int64(weight)) }
        if isWeightScaled { json.member("scaled", json: .bool(true)) }
        if ttl > 0 { json.member("ttl", Int64(ttl)) }
        if let locality { json.member("locality", locality.description) }
        json.member("subdomains", subdomains)
        if !tags.isEmpty { json.member("tags", tags) }
        if !text.isEmpty { json.member("text", text) }
        if isMail { json.member("mail", json: .bool(true)) }
        if hasFailover { json.member("failover", json: .bool(true)) }
        if isPreserved { json.member("preserved", json: .bool(true)) }
        if hasExactCase { json.member("exact_case", json: .bool(true)) }
        guard let details else { return }
        json.name("consul")
        json.verbatim(details)
    }
}

extension ExportedInstance {
    /// Returns nil unless the entry is an instance with a host and a name in the default domain.
    init?(_ entry: Entry, names: EntryNames, _ configuration: ViewConfiguration) {
        guard let identity = entry.identity, let registration = entry.registration, registration.host != .none else {
            return nil
        }
        self.init(
            key: Key(service: identity.service, id: identity.id), host: registration.host, port: registration.port,
            endpointType: entry.instance?.endpointType ?? "", isHealthy: entry.isAnswered,
            priority: configuration.defaults.priority(of: registration), weight: registration.srvWeight,
            isWeightScaled: registration.weight != 0 && !registration.hasExplicitWeight,
            ttl: registration.ttl, locality: configuration.localities.locality(of: registration),
            subdomains: names.subdomains(of: entry), tags: identity.tags, text: registration.text,
            isMail: registration.mail)
        if subdomains.isEmpty { return nil }
        let name: String = identity.service
        hasExactCase =
            name != name.lowercased() && name == name.uppercased()
            && !StoredAPI.hasUppercaseNames(origin: entry.instance?.origin)
    }

    /// Returns nil if a required field is missing or invalid.
    init?(_ key: Key, _ json: JSONValue) {
        // The range is limited, so that sums of weights cannot overflow.
        func number(_ name: String) -> Int? { json.member(name)?.int64Value.map { Int(Int32(clamping: $0)) } }
        guard !json.text("host").isEmpty, let port = number("port"), let priority = number("priority"),
            let isHealthy = json.member("healthy")?.boolValue,
            case let subdomains = json.strings("subdomains"),
            subdomains.allSatisfy({ $0.utf8.count < TreeName.maxBytes })
        else { return nil }
        self.init(
            key: key, host: ServiceHost(text: json.text("host")), port: port, endpointType: json.text("protocol"),
            isHealthy: isHealthy, priority: priority, weight: number("weight"),
            isWeightScaled: json.member("scaled")?.boolValue == true,
            ttl: json.member("ttl")?.uint32Value ?? 0, locality: Locality(json.text("locality")),
            subdomains: subdomains,
            tags: json.strings("tags"), text: json.text("text"), isMail: json.member("mail")?.boolValue == true,
            hasFailover: json.member("failover")?.boolValue == true,
            isPreserved: json.member("preserved")?.boolValue == true,
            hasExactCase: json.member("exact_case")?.boolValue == true,
            // The slice drops the buffer's spare capacity.
            details: json.member("consul").map { [] + $0.serialized()[...] })
    }
}

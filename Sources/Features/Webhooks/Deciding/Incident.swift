import RegistryStore

/// Something that is wrong and that the webhooks should learn of, such as a service that is down.
struct Incident: Equatable, Sendable {
    /// The raw values are stored in the notices.
    enum Kind: String, CaseIterable, Sendable {
        case serviceDown = "service_down"
        case siteFailover = "site_failover"
        case nodeLost = "node_lost"
        case credentialExpiring = "credential_expiring"
    }

    let kind: Kind
    /// The tenant of a service, and otherwise empty.
    let namespace: String
    /// The service or the node, or a text that identifies a credential.
    let name: String
    /// The reason, the description of a credential, or the site after a failover, which is empty once none is left.
    var detail: String
    /// When it began, in Unix milliseconds, or 0 if that is unknown.
    var since: Int64
    /// Identifies the kind and the subject. It is the same on all nodes.
    let key: String

    init(_ kind: Kind, namespace: String = "", name: String, detail: String = "", since: Int64 = 0) {
        self.kind = kind
        self.namespace = namespace
        self.name = name
        self.detail = detail
        self.since = since
        key = SHA256.hex(Array("\(kind.rawValue)\n\(namespace)\n\(name)".utf8), digits: 24)
    }

    /// The part of `detail` whose change is another event.
    var site: String { kind == .siteFailover ? detail : "" }
}

/// What a node knows about incidents at one point in time.
struct Observation: Sendable {
    /// The incidents that are in progress, by key.
    var incidents: [String: Incident] = [:]
    /// The number of further incidents, which exceed the limit.
    var omitted: Int = 0
    /// Whether the node may be cut off from most of its cluster.
    var isIsolated: Bool = false
    /// Whether the subject of an earlier incident works again. False if it was removed, or if the node cannot tell.
    var hasRecovered: @Sendable (Incident) -> Bool = { _ in false }
    /// Whether a service that has failed over, and has not recovered, has no site left.
    var hasNoSite: @Sendable (_ service: String) -> Bool = { _ in false }

    /// Adds the reported failovers that have lost their site. A service that never had a site is ignored.
    mutating func addLostFailovers(among notices: [String: Notice]) {
        for (key, notice) in notices where notice.isOpen && notice.incident.kind == .siteFailover {
            let incident: Incident = notice.incident
            guard incidents[key] == nil, !hasRecovered(incident), hasNoSite(incident.name) else { continue }
            incidents[key] = Incident(.siteFailover, namespace: incident.namespace, name: incident.name)
        }
    }
}

/// Finds the incidents for the senders.
protocol IncidentSource: Sendable {
    /// See `HiddenFailures.droppedCount`.
    var droppedFailureCount: Int { get }
    /// Why the node's data does not justify a message, or nil if it does.
    var doubt: String? { get }
    /// Returns nil if the services cannot be listed at the moment.
    func observe(limit: Int) async -> Observation?
}

import Basics
import JSON
import RegistryStore

/// The document that a webhook receives. docs/reference/webhooks.md describes its fields.
struct Message: Sendable {
    /// The most elements of `events`, which keeps a message within the body limits of common receivers.
    static let maxEvents: Int = 1_000
    /// The most events of one type that `text` names.
    private static let maxNamed: Int = 10

    let body: [UInt8]

    /// - Parameter time: In Unix milliseconds.
    init(_ notices: [Notice], node: String, time: Int64) {
        let groups: [[Notice]] = EventType.allCases.map { type in
            notices.filter { EventType($0) == type }
                .sorted { ($0.incident.namespace, $0.incident.name) < ($1.incident.namespace, $1.incident.name) }
        }
        let shares: [Int] = FairShares.divide(Self.maxEvents, among: groups.map(\.count))
        let events: [JSONValue] = zip(groups, shares).flatMap { $0.prefix($1).map(\.event) }
        self.init(
            identity: groups.joined().map { "\($0.incident.key) \($0.isOpen) \($0.incident.since)" }.joined(),
            text: groups.flatMap(Self.lines).joined(separator: "\n"), events: events,
            omitted: notices.count - events.count, node: node, time: time)
    }

    /// Returns the message of `regdns webhook test`.
    static func test(node: String, time: Int64) -> Message {
        let text: String = "This is a test message from the regdns node \(ChatText.code(node))."
        return Message(
            identity: "\(node) \(time)", text: text, events: [["type": .string("test")]], omitted: 0, node: node,
            time: time)
    }

    private init(identity: String, text: String, events: [JSONValue], omitted: Int, node: String, time: Int64) {
        let json: JSONValue = [
            "id": .string(SHA256.hex(Array(identity.utf8), digits: 32)), "text": .string(text), "node": .string(node),
            "time": .string(CivilTime(unixMilliseconds: time).rfc3339), "events": .array(events),
            "omitted": .integer(omitted),
        ]
        body = json.serialized()
    }

    /// - Parameter group: Events of one type.
    private static func lines(for group: [Notice]) -> [String] {
        guard let first = group.first, group.count > maxNamed else { return group.map(\.sentence) }
        let what: String =
            switch EventType(first) {
            case .serviceDown: "services are down"
            case .serviceRecovered: "services have recovered"
            case .siteFailover: "services have failed over to another site"
            case .siteFailoverLost: "services have no site left to fail over to"
            case .siteFailback: "services resolve to their own site again"
            case .nodeLost: "nodes do not respond"
            case .nodeRecovered: "nodes have recovered"
            case .credentialExpiring: "credentials expire soon"
            }
        let names: String = group.prefix(maxNamed).map(\.subject).joined(separator: ", ")
        return ["\(group.count) \(what): \(names) and \(group.count - maxNamed) more."]
    }
}

/// In the order in which a message lists them.
private enum EventType: String, CaseIterable {
    case serviceDown = "service_down"
    case siteFailoverLost = "site_failover_lost"
    case siteFailover = "site_failover"
    case nodeLost = "node_lost"
    case credentialExpiring = "credential_expiring"
    case serviceRecovered = "service_recovered"
    case siteFailback = "site_failback"
    case nodeRecovered = "node_recovered"

    init(_ notice: Notice) {
        switch notice.incident.kind {
        case .serviceDown: self = notice.isOpen ? .serviceDown : .serviceRecovered
        case .siteFailover where !notice.isOpen: self = .siteFailback
        case .siteFailover: self = notice.incident.site.isEmpty ? .siteFailoverLost : .siteFailover
        case .nodeLost: self = notice.isOpen ? .nodeLost : .nodeRecovered
        case .credentialExpiring: self = .credentialExpiring
        }
    }
}

extension Notice {
    fileprivate var subject: String {
        if incident.kind == .credentialExpiring { return ChatText.code(incident.detail) }
        let isQualified: Bool = !["", Namespace.default.tenant].contains(incident.namespace)
        return ChatText.code(incident.name) + (isQualified ? " in namespace \(ChatText.code(incident.namespace))" : "")
    }

    fileprivate var sentence: String {
        let since: String = CivilTime(unixMilliseconds: incident.since).rfc3339
        let sentence: String =
            switch EventType(self) {
            case .serviceDown: "Service \(subject) has been down since \(since): \(ChatText.code(incident.detail))."
            case .serviceRecovered: "Service \(subject) has recovered."
            case .siteFailover: "Service \(subject) has failed over to site \(ChatText.code(incident.site))."
            case .siteFailoverLost: "Service \(subject) has no site left to fail over to."
            case .siteFailback: "Service \(subject) resolves to its own site again."
            case .nodeLost: "Node \(subject) has not responded since \(since)."
            case .nodeRecovered: "Node \(subject) has recovered."
            case .credentialExpiring: "Replace this credential: \(subject)."
            }
        guard isOpen, isFlapping else { return sentence }
        let minutes: Int64 = NoticePlanner.flappingRecoveryMilliseconds / 60_000
        return sentence + " It is flapping, so its recovery will be reported once it has lasted \(minutes) minutes."
    }

    fileprivate var event: JSONValue {
        let service: [(String, String)] = [("namespace", incident.namespace), ("service", incident.name)]
        let fields: [(String, String)] =
            switch EventType(self) {
            case .serviceDown: service + [("reason", incident.detail)]
            case .siteFailover: service + [("site", incident.site)]
            case .serviceRecovered, .siteFailoverLost, .siteFailback: service
            case .nodeLost, .nodeRecovered: [("node", incident.name)]
            case .credentialExpiring: [("reason", incident.detail)]
            }
        let texts: [(String, String)] =
            [("type", EventType(self).rawValue)] + fields
            + [("since", CivilTime(unixMilliseconds: incident.since).rfc3339)]
        return .object(texts.map { ($0, .string($1)) } + [("flapping", .bool(isFlapping))])
    }
}

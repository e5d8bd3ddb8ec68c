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
        let groups: [[Notice]] = [true, false].flatMap { isOpen in
            Incident.Kind.allCases.map { kind in
                notices.filter { $0.incident.kind == kind && $0.isOpen == isOpen }
                    .sorted { ($0.incident.namespace, $0.incident.name) < ($1.incident.namespace, $1.incident.name) }
            }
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
            switch (first.incident.kind, first.isOpen) {
            case (.serviceDown, true): "services are down"
            case (.serviceDown, false): "services have recovered"
            case (.siteFailover, true): "services have failed over to another site"
            case (.siteFailover, false): "services resolve to their own site again"
            case (.nodeLost, true): "nodes do not respond"
            case (.nodeLost, false): "nodes have recovered"
            case (.credentialExpiring, _): "credentials expire soon"
            }
        let names: String = group.prefix(maxNamed).map(\.subject).joined(separator: ", ")
        return ["\(group.count) \(what): \(names) and \(group.count - maxNamed) more."]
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
            switch (incident.kind, isOpen) {
            case (.serviceDown, true):
                "Service \(subject) has been down since \(since): \(ChatText.code(incident.detail))."
            case (.serviceDown, false): "Service \(subject) has recovered."
            case (.siteFailover, true): "Service \(subject) has failed over to site \(ChatText.code(incident.detail))."
            case (.siteFailover, false): "Service \(subject) resolves to its own site again."
            case (.nodeLost, true): "Node \(subject) has not responded since \(since)."
            case (.nodeLost, false): "Node \(subject) has recovered."
            case (.credentialExpiring, _): "Replace this credential: \(subject)."
            }
        guard isOpen, isFlapping else { return sentence }
        let minutes: Int64 = NoticePlanner.flappingRecoveryMilliseconds / 60_000
        return sentence + " It is flapping, so its recovery will be reported once it has lasted \(minutes) minutes."
    }

    fileprivate var event: JSONValue {
        let service: [(String, String)] = [("namespace", incident.namespace), ("service", incident.name)]
        let (type, fields): (String, [(String, String)]) =
            switch (incident.kind, isOpen) {
            case (.serviceDown, true): (incident.kind.rawValue, service + [("reason", incident.detail)])
            case (.serviceDown, false): ("service_recovered", service)
            case (.siteFailover, true): (incident.kind.rawValue, service + [("site", incident.detail)])
            case (.siteFailover, false): ("site_failback", service)
            case (.nodeLost, true): (incident.kind.rawValue, [("node", incident.name)])
            case (.nodeLost, false): ("node_recovered", [("node", incident.name)])
            case (.credentialExpiring, _): (incident.kind.rawValue, [("reason", incident.detail)])
            }
        let texts = [("type", type)] + fields + [("since", CivilTime(unixMilliseconds: incident.since).rfc3339)]
        return .object(texts.map { ($0, .string($1)) } + [("flapping", .bool(isFlapping))])
    }
}

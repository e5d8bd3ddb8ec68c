import DNSWire
package import JSON
import RegistryStore

/// Describes a part of a change for people, such as `check failed: 503 Service Unavailable`.
package struct ChangeEvent: Hashable, Sendable {
    package let label: String
    package let detail: String
    /// Where it was observed. See `StatusCause.context`.
    package let context: String

    init(_ label: String, _ detail: String = "", context: String = "") {
        self.label = label
        self.detail = detail.shortened(to: 1_200)
        // The query of a probe's URL may hold a token.
        self.context = String(context.prefix { $0 != "?" }).shortened()
    }

    private init(_ label: String, _ cause: StatusCause) { self.init(label, cause.text, context: cause.context) }

    package init(json: JSONValue) { self.init(json.text("type"), json.text("detail"), context: json.text("context")) }

    var json: JSONValue { .object(JSONValue.nonEmpty(["type": label, "detail": detail, "context": context])) }
    var text: String { detail.isEmpty ? label : "\(label): \(detail)" }

    /// Returns the events of one change, the most important first. A change that only records internal state, such as
    /// the count of a check's passes or the owner of a lease, has none.
    static func events(of record: HistoryRecord) -> [ChangeEvent] {
        guard record.state.kind == .instance else { return record.changesDefinition ? otherEvents(of: record) : [] }
        guard let current = record.after else {
            guard record.cause == .expiry || record.cause == .check else { return [ChangeEvent("deregistered")] }
            let failed: CheckResult? = record.state.health.results.first { $0.state == .critical }
            return [ChangeEvent("expired", failed.map { "while a check failed: \(StatusCause($0).text)" } ?? "")]
        }
        guard let previous = record.before else { return [ChangeEvent("registered", initialState(of: current))] }
        let (old, new) = (previous.health, current.health)
        // An instance's own drain has a record of its own.
        let drains: [ChangeEvent] =
            (new.drain ?? old.drain)?.host == nil ? [] : drainEvents(from: old.drain, to: new.drain)
        return drains + checkEvents(from: old, to: new)
            + (record.changesDefinition ? definitionEvents(from: previous, to: current) : [])
            + moveEvents(from: old, to: new)
    }

    private static func otherEvents(of record: HistoryRecord) -> [ChangeEvent] {
        guard record.state.kind != .outage else { return [ChangeEvent("service deleted", "it was down")] }
        guard record.state.kind != .drain else {
            return drainEvents(from: record.before?.drain?.drain, to: record.after?.drain?.drain).map {
                ChangeEvent(record.state.instanceID == nil ? "host \($0.label)" : $0.label, $0.detail)
            }
        }
        let texts: [String] = [record.before, record.after].compactMap { state in
            if let data = state?.record { return "\(data.type) \(data.dataText.shortened()) (TTL \(data.ttl))" }
            if let name = state?.policy?.managedBy { return Self.manager(name) }
            guard let fields = state?.policy?.json.objectValue else { return nil }
            let options: [String] = fields.filter { $0.1 != false && $0.1 != .null }.map {
                $0.1 == true ? $0.0 : "\($0.0) \(String(decoding: $0.1.serialized(), as: UTF8.self))"
            }
            return options.isEmpty ? "no options" : options.joined(separator: ", ")
        }
        let action: String = record.before == nil ? "added" : record.after == nil ? "deleted" : "changed"
        let part: RoutingPolicy.Part? = record.state.kind == .policy ? .init(key: record.state.key) : nil
        let noun: String =
            part == .locality ? "locality policy" : part == .manager ? "policy manager" : "\(record.state.kind)"
        return [ChangeEvent("\(noun) \(action)", texts.joined(separator: " → "))]
    }

    private static func manager(_ name: String?) -> String { name.map { $0.isEmpty ? "unnamed" : $0 } ?? "none" }

    /// Describes what keeps a new instance out of DNS, apart from checks that have yet to run.
    private static func initialState(of state: RecordedState) -> String {
        if let drain = state.health.drain { return "drained: \(StatusCause(drain).text)" }
        return state.ownerStatus.uppercased() == "UP" ? "" : "status \(state.ownerStatus)"
    }

    private static func drainEvents(from old: Drain?, to new: Drain?) -> [ChangeEvent] {
        guard old != new else { return [] }
        guard let new else { return [ChangeEvent("undrained", context: old.map { StatusCause($0).context } ?? "")] }
        return [ChangeEvent(old == nil ? "drained" : "drain changed", StatusCause(new))]
    }

    private static func checkEvents(from old: InstanceHealth, to new: InstanceHealth) -> [ChangeEvent] {
        func isSame(_ a: CheckResult, _ b: CheckResult) -> Bool { a.id == b.id && a.type == b.type }
        var events: [ChangeEvent] = []
        for result in new.results.sorted(by: { $0.state > $1.state }) where !result.isAwaitingResult {
            let before: CheckResult? = old.results.first { isSame($0, result) && !$0.isAwaitingResult }
            guard before?.state != result.state || result.state == .critical else { continue }
            let cause = StatusCause(result)
            guard before?.state != result.state || before.map(StatusCause.init)?.text != cause.text else { continue }
            switch result.state {
            case .critical: events.append(ChangeEvent("check failed", cause))
            case .warning: events.append(ChangeEvent("check warning", cause))
            case .maintenance: events.append(ChangeEvent("maintenance", cause))
            case .passing: events.append(ChangeEvent("check passed", context: cause.context))
            }
        }
        // The failure of a node and Consul's maintenance mode end when their result is removed.
        for result in old.results where !result.state.isHealthy && !new.results.contains(where: { isSame($0, result) })
        {
            let label: String =
                result.state == .maintenance
                ? "maintenance ended" : result.type == CheckResult.nodeType ? "check passed" : "check removed"
            events.append(ChangeEvent(label, context: "check \(result.id)"))
        }
        return events
    }

    private static func moveEvents(from old: InstanceHealth, to new: InstanceHealth) -> [ChangeEvent] {
        guard old.node != new.node, !old.node.isEmpty, !new.node.isEmpty else { return [] }
        guard old.home != new.node else { return [ChangeEvent("checks returned", "to their home \(new.node)")] }
        let reason: String = new.moveReason.map { ", because \($0)" } ?? ""
        return [ChangeEvent("checks moved", "from \(old.node) to \(new.node)\(reason)")]
    }

    private static func definitionEvents(from old: RecordedState, to new: RecordedState) -> [ChangeEvent] {
        var parts: [String] = []
        func compare(_ name: String, _ text: (RecordedState) -> String?) {
            let (from, to): (String, String) = (text(old) ?? "default", text(new) ?? "default")
            if from != to { parts.append("\(name) \(from.shortened(to: 100)) → \(to.shortened(to: 100))") }
        }
        compare("endpoint") { $0.endpoint }
        compare("endpoint type") { $0.instance?.endpointType }
        compare("tags") { $0.tags.isEmpty ? "none" : $0.tags.joined(separator: ",") }
        compare("locality") { $0.instance?.locality?.description ?? "none" }
        compare("priority") { $0.registration?.srvPriority.map(String.init) }
        compare("weight") { $0.registration?.srvWeight.map(String.init) }
        compare("TTL") { $0.followsChecks ? nil : $0.registration.flatMap { $0.ttl > 0 ? "\($0.ttl)s" : nil } }
        compare("origin") { $0.origin }
        compare("manager") { manager($0.instance?.managedBy) }
        if old.hasChosenLease != new.hasChosenLease || new.differsInLeaseLength(from: old) {
            compare("lease") { $0.leaseText }
        }
        if old.instance?.metadata != new.instance?.metadata { parts.append("metadata") }
        if old.registration?.text != new.registration?.text { parts.append("TXT record") }
        if old.health.checks != new.health.checks || old.health.results.count != new.health.results.count {
            parts.append("checks")
        }
        let update = ChangeEvent("updated", parts.joined(separator: "; "))
        guard old.ownerStatus != new.ownerStatus else { return [update] }
        return [ChangeEvent("status changed", "\(old.ownerStatus) → \(new.ownerStatus)")]
            + (parts.isEmpty ? [] : [update])
    }
}

extension JSONValue {
    /// Returns the fields whose text is neither nil nor empty.
    static func nonEmpty(_ fields: KeyValuePairs<String, String?>) -> [(String, JSONValue)] {
        fields.compactMap { name, text in text.flatMap { $0.isEmpty ? nil : (name, .string($0)) } }
    }
}

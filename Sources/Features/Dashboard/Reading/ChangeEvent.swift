import RegistryStore

/// Something that happened to an instance, such as `check failed: 503 Service Unavailable`.
struct ChangeEvent: Equatable, Sendable {
    let label: String
    let tone: Tone
    var detail: String = ""
    /// Where it was observed. See `Cause.context`.
    var context: String = ""
    /// The time that the instance's health records for it, in Unix milliseconds, or 0.
    var time: Int64 = 0
}

extension ChangeEvent {
    /// Returns the events of one change, the most important first. A change that only records internal state, such as
    /// the count of a check's passes or the owner of a lease, has none.
    static func events(of change: Change) -> [ChangeEvent] {
        guard let current = change.current else {
            guard change.kind == .expiry else { return [ChangeEvent(label: "deregistered", tone: .idle)] }
            return [ChangeEvent(label: "expired", tone: .bad, detail: change.previous.map(expiryReason) ?? "")]
        }
        guard let previous = change.previous, previous.isVisibleInstance else {
            return [ChangeEvent(label: "registered", tone: .good, detail: initialState(of: current))]
        }
        let (old, new) = (previous.health ?? InstanceHealth(), current.health ?? InstanceHealth())
        return drainEvents(from: old.drain, to: new.drain) + checkEvents(from: old, to: new)
            + registrationEvents(from: previous, to: current) + moveEvents(from: old, to: new)
    }

    private init(_ label: String, _ tone: Tone, _ cause: Cause, time: Int64) {
        self.init(label: label, tone: tone, detail: cause.text, context: cause.context, time: time)
    }

    private static func expiryReason(of entry: Entry) -> String {
        entry.health?.results.first { $0.state == .critical }.map { "while a check failed: \(Cause($0).text)" } ?? ""
    }

    /// Describes what keeps a new instance out of DNS, apart from checks that have yet to run.
    private static func initialState(of entry: Entry) -> String {
        if let drain = entry.health?.drain { return "drained: \(Cause(drain).text)" }
        return entry.isUpByOwner ? "" : "status \(entry.ownerStatus)"
    }

    private static func drainEvents(from old: Drain?, to new: Drain?) -> [ChangeEvent] {
        guard old != new else { return [] }
        guard let new else {
            return [ChangeEvent(label: "undrained", tone: .good, context: old.map { Cause($0).context } ?? "")]
        }
        // A new reason, or the host's drain in place of the instance's own, has the time of an earlier drain.
        guard old == nil else { return [ChangeEvent("drain changed", .maintenance, Cause(new), time: 0)] }
        return [ChangeEvent("drained", .maintenance, Cause(new), time: new.since)]
    }

    private static func checkEvents(from old: InstanceHealth, to new: InstanceHealth) -> [ChangeEvent] {
        func isSame(_ a: CheckResult, _ b: CheckResult) -> Bool { a.id == b.id && a.type == b.type }
        var events: [ChangeEvent] = []
        for result in new.results.sorted(by: { $0.state > $1.state }) where !result.isAwaitingResult {
            let before: CheckResult? = old.results.first { isSame($0, result) && !$0.isAwaitingResult }
            let (cause, isTransition): (Cause, Bool) = (Cause(result), before?.state != result.state)
            guard isTransition || result.state == .critical && before.map(Cause.init)?.text != cause.text else {
                continue
            }
            // The first failure of a new check keeps the time of its registration, and a new cause that of the first.
            let time: Int64 = isTransition && !result.isPending ? result.since : 0
            switch result.state {
            case .critical: events.append(ChangeEvent("check failed", .bad, cause, time: time))
            case .warning: events.append(ChangeEvent("check warning", .fair, cause, time: time))
            case .maintenance: events.append(ChangeEvent("maintenance", .maintenance, cause, time: time))
            case .passing:
                events.append(ChangeEvent(label: "check passed", tone: .good, context: cause.context, time: time))
            }
        }
        // The failure of a node and Consul's maintenance mode end when their result is removed.
        for result in old.results where !result.state.isHealthy && !new.results.contains(where: { isSame($0, result) })
        {
            let label: String = result.state == .maintenance ? "maintenance ended" : "check removed"
            events.append(ChangeEvent(label: label, tone: .idle, context: "check \(result.id)"))
        }
        return events
    }

    private static func moveEvents(from old: InstanceHealth, to new: InstanceHealth) -> [ChangeEvent] {
        guard old.node != new.node, !old.node.isEmpty, !new.node.isEmpty else { return [] }
        guard old.home != new.node else {
            return [ChangeEvent(label: "checks returned", tone: .good, detail: "to their home \(new.node)")]
        }
        let reason: String = new.moveReason.map { ", because \($0)" } ?? ""
        return [ChangeEvent(label: "checks moved", tone: .fair, detail: "from \(old.node) to \(new.node)\(reason)")]
    }

    private static func registrationEvents(from previous: Entry, to current: Entry) -> [ChangeEvent] {
        guard let old = previous.registration, let new = current.registration else { return [] }
        var events: [ChangeEvent] = []
        if previous.ownerStatus != current.ownerStatus {
            let detail: String = "\(previous.ownerStatus) → \(current.ownerStatus)"
            events.append(ChangeEvent(label: "status changed", tone: Tone(of: current.ownerStatus), detail: detail))
        }
        let fields: [(name: String, hasChanged: Bool)] = [
            ("endpoint, was \(previous.displayEndpoint)", previous.displayEndpoint != current.displayEndpoint),
            ("endpoint type", old.instance?.endpointType != new.instance?.endpointType),
            ("tags", previous.identity?.tags != current.identity?.tags),
            ("metadata", old.instance?.metadata != new.instance?.metadata),
            ("priority", old.srvPriority != new.srvPriority), ("weight", old.srvWeight != new.srvWeight),
            ("TTL", old.ttl != new.ttl), ("TXT record", old.text != new.text),
            ("checks", previous.health?.checks ?? [] != current.health?.checks ?? []),
            ("lease, was permanent", previous.lease == nil && current.lease != nil),
            ("lease, now permanent", previous.lease != nil && current.lease == nil),
            ("source", old.instance?.origin != new.instance?.origin),
        ]
        let detail: String = fields.filter(\.hasChanged).map(\.name).joined(separator: "; ")
        // Other APIs have fields of their own, which also change with the results of their checks.
        let hasOtherChanges: Bool =
            events.isEmpty && previous.health == current.health
            && (old.instance?.extra != new.instance?.extra
                || new.instance == nil && previous.storedValue != current.storedValue)
        if !detail.isEmpty || hasOtherChanges {
            events.append(ChangeEvent(label: "updated", tone: .idle, detail: detail))
        }
        return events
    }
}

import Basics
import HTTPServer
import RegistryStore

/// An instance change, prepared for display.
struct ChangeViewModel: Sendable {
    /// How many of the registry's latest changes, of any kind, are searched.
    static let reach: Int = 4_096

    /// Never empty.
    let events: [ChangeEvent]
    let entry: Entry
    let identity: InstanceIdentity
    private(set) var time: RevisionTimes.Time
    /// Identifies the change's row across refreshes of the page (`data-key`).
    private let key: String

    /// Returns nil if the change did nothing to an instance that a user would notice.
    init?(revision: Int64, _ change: Change, _ times: RevisionTimes, isMirror: Bool) {
        guard change.contentChanged, !change.isIDReassignment, let entry = change.current ?? change.previous,
            entry.namespace.kind == .registrations, let identity = entry.identity
        else { return nil }
        events = ChangeEvent.events(of: change)
        guard !events.isEmpty else { return nil }
        self.entry = entry
        self.identity = identity
        let sampled: RevisionTimes.Time = times.time(of: revision)
        // A mirror's version has the time at which it loaded the entry.
        if isMirror, case .before = sampled {
            time = sampled
        } else {
            time = Self.time(of: change, recorded: events.map(\.time).max() ?? 0, sampled: sampled)
        }
        key = "\(revision)/\(entry.namespace.tenant)/\(identity.id)"
    }

    /// Chooses the most exact time that is true.
    ///
    /// - Parameter recorded: The time in the instance's health, or 0.
    private static func time(of change: Change, recorded: Int64, sampled: RevisionTimes.Time) -> RevisionTimes.Time {
        // The version of an amend has the time of the client's write that it amends. In restored history, the previous
        // version is a placeholder without an origin, so any change may be an amend.
        let mayBeAmend: Bool =
            change.previous.map { $0.version.origin == 0 || $0.version.isSameClientWrite(as: change.version) } ?? false
        if !mayBeAmend, let written = change.unixMilliseconds { return .at(written) }
        // A restore or a healed partition applies health that began much earlier.
        if case .at(let applied) = sampled, recorded < applied - RevisionTimes.maxDelayMilliseconds { return sampled }
        return recorded > 0 ? .at(recorded) : sampled
    }

    /// Returns the latest changes of a namespace, or of all namespaces if it is nil, newest first.
    static func latest(
        _ registry: Registry, _ times: RevisionTimes, _ namespace: Namespace?, _ limit: Int,
        where isIncluded: (ChangeViewModel) -> Bool = { _ in true }
    ) -> [ChangeViewModel] {
        var changes: [ChangeViewModel] = registry.latestChanges(limit: limit, reach: reach) { revision, change in
            guard namespace == nil || change.namespace == namespace else { return nil }
            return ChangeViewModel(revision: revision, change, times, isMirror: registry.isMirror).flatMap {
                isIncluded($0) ? $0 : nil
            }
        }
        // A sampled time is slightly late, and must not be later than that of the next change.
        for index in changes.indices.dropFirst() {
            guard case .at(let own) = changes[index].time, case .at(let next) = changes[index - 1].time,
                own > next, own - RevisionTimes.maxDelayMilliseconds <= next
            else { continue }
            changes[index].time = .at(next)
        }
        return changes
    }

    private static let time = Column("Time", "time")
    private static let event = Column("Event", "verdict")
    private static let service = Column("Service", "service")
    private static let instance = Column("Instance", "id")
    private static let endpoint = Column("Endpoint", "endpoint")

    static let columns = [time, event, service, instance, endpoint]

    /// Writes the change as an item of the "Recent changes" list.
    func item(_ pageRequest: PageRequest, _ html: inout HTMLWriter) {
        html.add(.li, .init(.dataKey, key)) { html in
            html.add(.span) { $0.time(time) }
            html.add(.div, .class("what")) { html in
                html.add(.a, .href(serviceLink(pageRequest)), text: identity.service)
                html.text(" ")
                html.add(.span, .class("hint"), text: entry.displayEndpoint)
                for event in events { html.add(.div) { $0.event(event) } }
            }
        }
    }

    func row(_ pageRequest: PageRequest, _ html: inout HTMLWriter) {
        let namespaceParameter = pageRequest.namespaceParameter(entry.namespace)
        html.row(key) { html in
            html.cell(Self.time) { $0.time(time) }
            html.cell(Self.event) { html in
                for event in events {
                    html.add(.div) { html in
                        html.event(event)
                        if !event.context.isEmpty { html.add(.span, .class("kind"), text: event.context) }
                    }
                }
            }
            html.cell(Self.service) { html in
                html.add(.a, .href(serviceLink(pageRequest)), text: identity.service)
                if let namespaceParameter { html.add(.span, .class("kind"), text: namespaceParameter) }
            }
            html.cell(Self.instance) { html in
                html.add(.a, .href(Link(.instance, ["id": identity.id, "ns": namespaceParameter])), text: identity.id)
            }
            html.cell(Self.endpoint, entry.displayEndpoint)
        }
    }

    private func serviceLink(_ pageRequest: PageRequest) -> Link {
        Link(.service, ["name": identity.service, "ns": pageRequest.namespaceParameter(entry.namespace)])
    }
}

extension HTMLWriter {
    fileprivate mutating func event(_ event: ChangeEvent) {
        status(event.label, event.tone)
        if !event.detail.isEmpty { text(": " + event.detail) }
    }

    fileprivate mutating func time(_ time: RevisionTimes.Time) {
        switch time {
        case .at(let unixMilliseconds): self.time(unixMilliseconds)
        case .before(let unixMilliseconds):
            text("before ")
            self.time(unixMilliseconds)
        }
    }

    /// Adds a time in UTC, with its date unless that is today. The script converts it to the browser's time zone.
    mutating func time(_ unixMilliseconds: Int64) {
        let timestamp: String = CivilTime(unixMilliseconds: unixMilliseconds / 1_000 * 1_000).rfc3339
        let isToday: Bool = unixMilliseconds / 86_400_000 == SystemTime.unixMilliseconds() / 86_400_000
        // `YYYY-MM-DD` is before the `T`, and `HH:MM:SS` after it.
        let text: String = (isToday ? "" : timestamp.prefix(10) + " ") + timestamp.dropFirst(11).prefix(8) + " UTC"
        add(.time, .init(.datetime, timestamp), .init(.title, timestamp), text: text)
    }
}

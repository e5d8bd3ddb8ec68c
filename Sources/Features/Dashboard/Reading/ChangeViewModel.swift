import Basics
import HTTPServer
import RegistryStore

/// An instance change, prepared for display.
struct ChangeViewModel: Sendable {
    enum Kind: String {
        case registered, updated, deregistered, expired

        /// The CSS class that sets the event's colour.
        var cssClass: String {
            switch self {
            case .registered: "good"
            case .updated: "fair"
            case .deregistered: "idle"
            case .expired: "bad"
            }
        }
    }

    let kind: Kind
    let entry: Entry
    let identity: InstanceIdentity
    /// Unix milliseconds.
    let time: Int64
    /// Identifies the change's row across refreshes of the page (`data-key`).
    private let key: String

    /// Returns nil if the change does not affect an instance's content.
    init?(revision: Int64, _ change: Change, _ times: RevisionTimes) {
        guard change.contentChanged, !change.isIDReassignment, let entry = change.current ?? change.previous,
            entry.namespace.kind == .registrations, let identity = entry.identity
        else { return nil }
        self.entry = entry
        self.identity = identity
        kind =
            switch (change.current, change.previous) {
            case (nil, _): change.kind == .expiry ? .expired : .deregistered
            case (_, let previous?) where previous.isVisibleInstance: .updated
            default: .registered
            }
        time = change.unixMilliseconds ?? times.time(of: revision)
        key = "\(revision)/\(entry.namespace.tenant)/\(identity.id)"
    }

    /// Returns the latest changes of a namespace, or of all namespaces if it is nil, newest first.
    static func latest(
        _ registry: Registry, _ times: RevisionTimes, _ namespace: Namespace?, _ limit: Int
    ) -> [ChangeViewModel] {
        registry.latestChanges(in: namespace, limit: limit).compactMap {
            ChangeViewModel(revision: $0.revision, $0.change, times)
        }
    }

    private static let time = Column("Time", "time")
    private static let kind = Column("Event", "event")
    private static let service = Column("Service", "name")
    private static let instance = Column("Instance", "id")
    private static let endpoint = Column("Endpoint", "endpoint")
    private static let status = Column("Status", "state")

    static let columns = [time, kind, service, instance, endpoint, status]

    /// Writes the change as an item of the "Recent changes" list.
    func item(_ pageRequest: PageRequest, _ html: inout HTMLWriter) {
        html.add(.li, .init(.dataKey, key)) { html in
            html.time(time)
            html.add(.span, .class("status \(kind.cssClass)"), text: kind.rawValue)
            html.add(.span, .class("what")) { html in
                html.add(.a, .href(serviceLink(pageRequest)), text: identity.service)
                html.text(" ")
                html.add(.span, text: entry.displayEndpoint)
            }
        }
    }

    func row(_ pageRequest: PageRequest, _ html: inout HTMLWriter) {
        let namespaceParameter = pageRequest.namespaceParameter(entry.namespace)
        html.row(key) { html in
            html.cell(Self.time) { $0.time(time) }
            html.cell(Self.kind) { $0.add(.span, .class("status \(kind.cssClass)"), text: kind.rawValue) }
            html.cell(Self.service) { $0.add(.a, .href(serviceLink(pageRequest)), text: identity.service) }
            html.cell(Self.instance) { html in
                html.add(.a, .href(Link(.instance, ["id": identity.id, "ns": namespaceParameter])), text: identity.id)
            }
            html.cell(Self.endpoint, entry.displayEndpoint)
            // A removed instance has no status.
            html.cell(Self.status) { if kind == .registered || kind == .updated { $0.status(of: entry) } }
        }
    }

    private func serviceLink(_ pageRequest: PageRequest) -> Link {
        Link(.service, ["name": identity.service, "ns": pageRequest.namespaceParameter(entry.namespace)])
    }
}

extension HTMLWriter {
    /// Adds a time of day, which the script converts to the browser's time zone.
    mutating func time(_ unixMilliseconds: Int64) {
        let timestamp = CivilTime(unixMilliseconds: unixMilliseconds / 1_000 * 1_000).rfc3339
        // `HH:MM:SS`, after the `T`.
        add(
            .time, .init(.datetime, timestamp), .init(.title, timestamp),
            text: String(timestamp.dropFirst(11).prefix(8)))
    }
}

import HTTPServer
import RegistryStore

/// A change of an instance, as people tell it.
struct ShownChange: Sendable {
    enum Kind: String {
        case registered, updated, deregistered, expired

        /// What has happened, as a status whose colour fits.
        var sign: String {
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
    private let key: String

    /// Nil for what is no change of an instance.
    init?(revision: Int64, _ change: Change, _ times: RevisionTimes) {
        guard change.contentChanged, !change.isReshown, let entry = change.current ?? change.previous,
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

    /// The last ones of a namespace, or of all, the newest first.
    static func latest(
        _ registry: Registry, _ times: RevisionTimes, _ namespace: Namespace?, _ limit: Int
    ) -> [ShownChange] {
        registry.latestChanges(in: namespace, limit: limit).compactMap {
            ShownChange(revision: $0.revision, $0.change, times)
        }
    }

    private static let time = Column("Time", "time")
    private static let kind = Column("Event", "event")
    private static let service = Column("Service", "name")
    private static let instance = Column("Instance", "id")
    private static let endpoint = Column("Endpoint", "endpoint")
    private static let status = Column("Status", "state")

    static let columns = [time, kind, service, instance, endpoint, status]

    /// A line of a short list.
    func item(_ visit: Visit, _ html: inout HTMLWriter) {
        html.add(.li, .init(.dataKey, key)) { html in
            html.time(time)
            html.add(.span, .class("status \(kind.sign)"), text: kind.rawValue)
            html.add(.span, .class("what")) { html in
                html.add(.a, .href(serviceLink(visit)), text: identity.service)
                html.text(" ")
                html.add(.span, text: entry.shownEndpoint)
            }
        }
    }

    func row(_ visit: Visit, _ html: inout HTMLWriter) {
        let space = visit.shown(entry.namespace)
        html.row(key) { html in
            html.cell(Self.time) { $0.time(time) }
            html.cell(Self.kind) { $0.add(.span, .class("status \(kind.sign)"), text: kind.rawValue) }
            html.cell(Self.service) { $0.add(.a, .href(serviceLink(visit)), text: identity.service) }
            html.cell(Self.instance) { html in
                html.add(.a, .href(Link(.instance, ["id": identity.id, "ns": space])), text: identity.id)
            }
            html.cell(Self.endpoint, entry.shownEndpoint)
            // What is gone has none any more.
            html.cell(Self.status) { if kind == .registered || kind == .updated { $0.status(entry.shownStatus) } }
        }
    }

    private func serviceLink(_ visit: Visit) -> Link {
        Link(.service, ["name": identity.service, "ns": visit.shown(entry.namespace)])
    }
}

extension HTMLWriter {
    /// A time of the day; the script shows it in the reader's zone.
    mutating func time(_ unixMilliseconds: Int64) {
        let whole = CivilTime(unixMilliseconds: unixMilliseconds / 1_000 * 1_000).rfc3339
        // Hours, minutes and seconds behind the T.
        add(.time, .init(.datetime, whole), .init(.title, whole), text: String(whole.dropFirst(11).prefix(8)))
    }
}

import JSON

/// The latest event that a webhook has received about an incident. All nodes share it through the store.
struct Notice: Equatable, Sendable {
    /// An outage that begins this soon after a recovery continues the series.
    static let seriesMilliseconds: Int64 = 15 * 60_000

    var incident: Incident
    /// False if the event is a recovery.
    var isOpen: Bool
    /// When the event was sent, in Unix milliseconds. It increases with each event of a subject, whatever the clocks.
    var time: Int64
    /// The number of outages in the current series.
    var outages: Int

    var isFlapping: Bool { outages >= 3 }
}

extension Notice {
    /// Returns nil if the bytes are not a notice, or are one of a later release's kinds.
    init?(_ bytes: [UInt8]) {
        guard let json = try? JSONValue.parse(bytes), let kind = Incident.Kind(rawValue: json.text("type")) else {
            return nil
        }
        // Any client of an external store can write a record, so the ranges must rule out an overflow.
        func number(_ name: String) -> Int64 { min(max(json.member(name)?.int64Value ?? 0, 0), 1 << 47) }
        self.init(
            incident: Incident(
                kind, namespace: json.text("namespace"), name: json.text("name"), detail: json.text("site"),
                since: number("since")),
            isOpen: json.member("open")?.boolValue == true, time: number("time"), outages: Int(number("outages")))
    }

    /// Omits the incident's reason, which a recovery does not repeat.
    var bytes: [UInt8] {
        let json: JSONValue = [
            "type": .string(incident.kind.rawValue), "namespace": .string(incident.namespace),
            "name": .string(incident.name), "since": .integer(Int(incident.since)), "open": .bool(isOpen),
            "time": .integer(Int(time)), "outages": .integer(outages), "site": .string(incident.site),
        ]
        return json.serialized()
    }
}

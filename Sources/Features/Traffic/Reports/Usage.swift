import Basics
import JSON

/// The figures of one row of a report.
struct Usage: Sendable {
    /// Per second.
    var rate: Double = 0
    var lookups: Int = 0
    /// In Unix milliseconds.
    var lastSeen: Int64

    mutating func add(_ other: Usage) {
        rate += other.rate
        lookups &+= other.lookups
        lastSeen = max(lastSeen, other.lastSeen)
    }

    func isBusier(than other: Usage) -> Bool { (rate, lastSeen) > (other.rate, other.lastSeen) }

    var fields: [(String, JSONValue)] {
        [
            ("rate_per_second", .number("\((rate * 1_000).rounded() / 1_000)")), ("lookups", .integer(lookups)),
            ("last_seen", .time(lastSeen)),
        ]
    }
}

extension Usage {
    init(_ json: JSONValue) {
        let rate: Double = json.double("rate_per_second") ?? 0
        self.init(
            rate: 0...1e12 ~= rate ? rate : 0, lookups: json.count("lookups"), lastSeen: json.time("last_seen") ?? 0)
    }
}

extension JSONValue {
    static func time(_ unixMilliseconds: Int64) -> JSONValue {
        .string(CivilTime(unixMilliseconds: unixMilliseconds).rfc3339)
    }

    /// Returns a field with an RFC 3339 time, in Unix milliseconds.
    func time(_ name: String) -> Int64? { CivilTime.unixMilliseconds(rfc3339: text(name)) }

    /// Returns an integer field, or 0 if it is missing or negative.
    func count(_ name: String) -> Int { Int(max(0, member(name)?.int64Value ?? 0)) }
}

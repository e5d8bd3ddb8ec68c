import DNSWire
import JSON
import RegistryStore

/// The most frequent names and clients, and the lookups over time, according to one or more nodes.
struct TrafficReport: Sendable {
    /// The longest top list. Each node contributes this many rows.
    static let maxLimit: Int = 100

    /// The end of the last interval, in Unix milliseconds.
    let end: Int64
    var coverage: Coverage
    var names: [NameRow] = []
    var missingNames: [NameRow] = []
    var clients: [ClientRow] = []
    /// The number of lookups in each interval of a `RateSeries`.
    private var counts: [NameKind.Line: [Int]] = [:]

    init(end: Int64, coverage: Coverage) { (self.end, self.coverage) = (end, coverage) }

    init?(_ json: JSONValue) {
        guard let series = json.member("series"), let end = series.time("end"), let coverage = Coverage(json) else {
            return nil
        }
        self.init(end: end, coverage: coverage)
        names = json.elements("names").map(NameRow.init)
        missingNames = json.elements("missing_names").map(NameRow.init)
        clients = json.elements("clients").map(ClientRow.init)
        for line in NameKind.Line.allCases {
            add(series.elements(line.rawValue).map { Int($0.int64Value ?? 0) }, to: line)
        }
    }

    mutating func add(_ more: [Int], to line: NameKind.Line) {
        guard more.count == RateSeries.length else { return }
        counts[line] = counts[line].map { zip($0, more).map(&+) } ?? more
    }

    mutating func merge(_ other: TrafficReport) {
        guard coverage.merge(other.coverage) else { return }
        names += other.names
        missingNames += other.missingNames
        clients += other.clients
        for (line, more) in other.counts { add(more, to: line) }
    }

    /// Adds up the rows of each name and client, and retains the busiest ones.
    mutating func truncate(to limit: Int) {
        func top(_ rows: [NameRow]) -> [NameRow] {
            let byName = Dictionary(rows.map { ($0.name, $0) }) { first, second in
                var sum: NameRow = first
                sum.usage.add(second.usage)
                return sum
            }
            return Array(byName.values.sorted { $0.usage.isBusier(than: $1.usage) }.prefix(limit))
        }
        names = top(names)
        // A name that has resolved at another node since is no longer missing.
        missingNames = top(missingNames).filter { missing in
            !names.contains { $0.name == missing.name && $0.usage.lastSeen > missing.usage.lastSeen }
        }
        clients = Array(ClientRow.combined(clients).sorted { $0.usage.isBusier(than: $1.usage) }.prefix(limit))
    }

    var json: JSONValue {
        let lines: [(String, JSONValue)] = NameKind.Line.allCases.map { line in
            (
                line.rawValue,
                .array((counts[line] ?? Array(repeating: 0, count: RateSeries.length)).map(JSONValue.integer))
            )
        }
        let fields: [(String, JSONValue)] = [
            ("names", .array(names.map(\.json))), ("missing_names", .array(missingNames.map(\.json))),
            ("clients", .array(clients.map { .object($0.commonFields) })),
            (
                "series",
                .object([("end", .time(end)), ("step_seconds", .integer(Int(RateSeries.step / 1_000)))] + lines)
            ),
        ]
        return .object(fields + coverage.fields)
    }
}

/// A name in a top list.
struct NameRow: Sendable {
    let name: String
    /// Nil for a name outside all domains.
    let namespace: String?
    let kind: String
    var usage: Usage

    init(_ row: TrafficTables.Name, usage: Usage) {
        let text: String = (try? OwnerName(wire: row.name).textWithoutFinalDot) ?? ""
        name = text.isEmpty ? "." : text
        namespace = row.audience.level == .server ? nil : row.audience.namespace.tenant
        kind = row.kind.rawValue
        self.usage = usage
    }

    init(_ json: JSONValue) {
        (name, namespace, kind) = (json.text("name"), json.member("namespace")?.stringValue, json.text("kind"))
        usage = Usage(json)
    }

    var json: JSONValue {
        let owner: [(String, JSONValue)] = namespace.map { [("namespace", .string($0))] } ?? []
        return .object([("name", .string(name)), ("kind", .string(kind))] + owner + usage.fields)
    }
}

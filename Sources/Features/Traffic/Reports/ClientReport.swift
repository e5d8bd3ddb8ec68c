import JSON

/// The clients of one service, according to one or more nodes.
struct ClientReport: Sendable {
    static let maxLimit: Int = 10_000

    let service: String
    /// Whether the service has instances.
    let isRegistered: Bool
    var coverage: Coverage
    /// The most recent first.
    var clients: [ClientRow] = []
    var isTruncated: Bool = false

    mutating func merge(_ other: ClientReport, limit: Int) {
        guard coverage.merge(other.coverage) else { return }
        clients += other.clients
        isTruncated = isTruncated || other.isTruncated
        combineClients(limit: limit)
    }

    /// Adds up the rows of each client, and retains the most recent ones.
    mutating func combineClients(limit: Int) {
        let all: [ClientRow] = ClientRow.combined(clients)
        isTruncated = isTruncated || all.count > limit
        clients = Array(all.sorted { ($1.usage.lastSeen, $0.address) < ($0.usage.lastSeen, $1.address) }.prefix(limit))
    }

    var json: JSONValue {
        let fields: [(String, JSONValue)] = [
            ("service_name", .string(service)), ("registered", .bool(isRegistered)),
            ("exported", .bool(coverage.isExported)), ("clients", .array(clients.map(\.json))),
            ("truncated", .bool(isTruncated)),
        ]
        return .object(fields + coverage.fields)
    }
}

extension ClientReport {
    init?(_ json: JSONValue) {
        guard let clients = json.member("clients")?.arrayValue, let coverage = Coverage(json) else { return nil }
        self.init(
            service: json.text("service_name"), isRegistered: json.member("registered") == true, coverage: coverage,
            clients: clients.map(ClientRow.init),
            isTruncated: json.member("truncated") == true)
    }
}

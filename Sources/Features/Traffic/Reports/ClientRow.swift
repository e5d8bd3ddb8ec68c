import JSON

/// A client in a report.
struct ClientRow: Sendable {
    let address: String
    /// Set for a loopback address, which means this node's machine.
    let node: String?
    let subject: String?
    var traits: CallerTraits
    var usage: Usage
    var services: [String] = []
    var isWatching: Bool = false

    /// Adds up the rows of each client. The order of the result is arbitrary.
    static func combined(_ rows: [ClientRow]) -> [ClientRow] {
        let byClient = Dictionary(rows.map { ([$0.address, $0.node, $0.subject], $0) }) { first, second in
            var sum: ClientRow = first
            sum.traits.formUnion(second.traits)
            sum.usage.add(second.usage)
            sum.services = Set(first.services + second.services).sorted()
            sum.isWatching = first.isWatching || second.isWatching
            return sum
        }
        return Array(byClient.values)
    }

    var via: [String] { (traits.contains(.dns) ? ["dns"] : []) + (traits.contains(.http) ? ["http"] : []) }

    /// The fields that the top list has too.
    var commonFields: [(String, JSONValue)] {
        let optional: [(String, String?)] = [("node", node), ("subject", subject)]
        return [("address", .string(address))] + optional.compactMap { name, text in text.map { (name, .string($0)) } }
            + [("services", .texts(services))] + usage.fields
    }

    var json: JSONValue {
        .object(
            commonFields + [
                ("via", .texts(via)), ("watching", .bool(isWatching)), ("shared", .bool(services.count > 1)),
                ("hides_clients", .bool(traits.contains(.hidesClients))),
            ])
    }
}

extension ClientRow {
    init(_ json: JSONValue) {
        var traits: CallerTraits = json.member("hides_clients") == true ? .hidesClients : []
        if json.strings("via").contains("dns") { traits.insert(.dns) }
        if json.strings("via").contains("http") { traits.insert(.http) }
        self.init(
            address: json.text("address"), node: json.member("node")?.stringValue,
            subject: json.member("subject")?.stringValue, traits: traits, usage: Usage(json),
            services: json.strings("services"), isWatching: json.member("watching") == true)
    }
}

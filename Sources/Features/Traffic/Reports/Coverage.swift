import Basics
import JSON

/// What a report can have seen. Times are in Unix milliseconds.
struct Coverage: Sendable {
    struct Node: Sendable {
        let name: String
        let startedAt: Int64
        /// When it last evicted a client of the service, and last failed to record a lookup.
        let evictedAt: Int64?
        let droppedAt: Int64?
    }

    /// False with an external store, whose nodes cannot ask each other.
    let isWholeCluster: Bool
    /// The time since which all `nodes` have observed.
    var observedSince: Int64
    var nodes: [Node]
    var unavailable: [(node: String, reason: String)] = []
    /// Whether other sites may resolve the service of the report.
    var isExported: Bool = false

    /// Returns false if the other report comes from a node that is already included.
    mutating func merge(_ other: Coverage) -> Bool {
        for node in other.nodes where nodes.contains(where: { $0.name == node.name && $0.startedAt == node.startedAt })
        {
            return false
        }
        isExported = isExported || other.isExported
        observedSince = max(observedSince, other.observedSince)
        nodes = (nodes + other.nodes).sorted { $0.name < $1.name }
        return true
    }

    /// The reasons why clients may be missing, as sentences.
    var warnings: [String] {
        func warning(_ time: (Node) -> Int64?, _ what: String) -> [String] {
            guard let last = nodes.compactMap(time).max() else { return [] }
            let names: String = nodes.filter { time($0) != nil }.map(\.name).joined(separator: ", ")
            return ["Clients may be missing: \(names) \(what), most recently at \(Self.text(last))."]
        }
        var absent: [String] = unavailable.prefix(5).map { "The lookups at \($0.node) are not included: \($0.reason)." }
        if unavailable.count > 5 {
            absent.append("The lookups at \(unavailable.count - 5) more nodes are not included.")
        }
        if isExported { absent.append("The service is exported, and the lookups at other sites are not included.") }
        return absent + warning(\.evictedAt, "evicted rows to stay within the memory for them")
            + warning(\.droppedAt, "received too many new names or clients to record them all")
    }

    /// Formats a time in whole seconds.
    static func text(_ time: Int64) -> String { CivilTime(unixMilliseconds: time / 1_000 * 1_000).rfc3339 }

    var fields: [(String, JSONValue)] {
        let observers: [JSONValue] = nodes.map { node in
            let times: [(String, Int64?)] = [
                ("started_at", node.startedAt), ("evicted_at", node.evictedAt), ("dropped_at", node.droppedAt),
            ]
            return .object(
                [("node", .string(node.name))] + times.compactMap { name, time in time.map { (name, .time($0)) } })
        }
        return [
            ("scope", isWholeCluster ? "cluster" : "node"), ("observed_since", .time(observedSince)),
            ("nodes", .array(observers)),
            ("unavailable", .array(unavailable.map { ["node": .string($0.node), "reason": .string($0.reason)] })),
            ("warnings", .texts(warnings)),
        ]
    }
}

extension Coverage {
    init?(_ json: JSONValue) {
        guard let since = json.time("observed_since") else { return nil }
        self.init(
            isWholeCluster: json.text("scope") == "cluster", observedSince: since,
            nodes: json.elements("nodes").map {
                Node(
                    name: $0.text("node"), startedAt: $0.time("started_at") ?? since, evictedAt: $0.time("evicted_at"),
                    droppedAt: $0.time("dropped_at"))
            },
            unavailable: json.elements("unavailable").map { ($0.text("node"), $0.text("reason")) },
            isExported: json.member("exported") == true)
    }
}

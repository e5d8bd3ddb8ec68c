import Basics
import HTTPServer
import JSON
import RegistryStore

/// Whether the nodes are alive and in sync, and whether this node can serve and persist its data.
struct ClusterPage {
    /// Nil on a server without gossip.
    let members: [JSONValue]?
    /// The peers of `/api/v1/cluster/sync`.
    let peers: [JSONValue]
    let status: JSONValue

    private static let name = Column("Node", "name")
    private static let state = Column("State", "state")
    private static let inSync = Column("Last in sync", "event")
    private static let roundTrip = Column("Round trip", "trip")
    private static let address = Column("Address", "endpoint")
    private static let version = Column("Version", "state")
    private static let differences = Column("Differs in", "name")

    /// The titles of the facts that the tiles do not show, in display order. Any others follow under their own name.
    private static let titles: KeyValuePairs<String, String> = [
        "needs_restart": "Needs a restart for", "domain": "Domain", "domains": "All domains", "zones": "Zone files",
        "dnssec": "DNSSEC", "dnssec_denial": "DNSSEC denial", "transfers": "Zone transfers",
        "kubernetes_dns": "Kubernetes DNS", "dns": "DNS", "dns_addresses": "DNS addresses",
        "dns_xdp": "DNS over AF_XDP", "http": "HTTP API",
        "etcd": "etcd API", "metrics": "Metrics", "gossip": "Gossip", "gossip_encryption": "Gossip encryption",
        "preservation": "Self-preservation", "sync": "Sync to disk", "memory_limit": "Memory limit",
        "instance_health": "Checked instances", "build": "Build",
    ]
    /// The facts that the tiles show.
    private static let summarized: Set<String> = [
        "members", "replication", "completeness", "store", "data_dir", "data", "registry_memory",
    ]

    func write(into html: inout HTMLWriter) {
        html.add(.div, .class("title")) { $0.add(.h1, text: "Cluster") }
        html.add(.div, .class("tiles")) { tiles(&$0) }
        if let members {
            let columns: [Column] = [Self.name, Self.state, Self.inSync, Self.roundTrip, Self.address, Self.version]
            let sorted: [JSONValue] = members.sorted { (rank($0), $0.text("name")) < (rank($1), $1.text("name")) }
            html.table("Members", columns + (hasDifferences ? [Self.differences] : [])) { html in
                for member in sorted { row(member, &html) }
            }
        }
        let warnings: [String] = status.strings("warnings")
        if !warnings.isEmpty {
            html.add(.h2, text: "Configuration warnings")
            html.add(.ul, .class("list")) { html in
                for warning in warnings { html.add(.li, text: warning) }
            }
        }
        PeerSiteTable(sites: status.elements("peer_sites")).write(into: &html)
        UpstreamTable(upstreams: status.elements("upstreams")).write(into: &html)
        html.add(.details, .class("settings")) { html in
            html.add(.summary, text: "Listeners and settings of \(status.text("node"))")
            html.add(.dl, .class("facts")) { otherFacts(&$0) }
        }
    }

    private var hasDifferences: Bool { members?.contains { !$0.strings("differing_settings").isEmpty } ?? false }

    private func fact(_ name: String) -> String? { status.member("facts")?.member(name)?.stringValue }

    private func tiles(_ html: inout HTMLWriter) {
        let isReady: Bool = status.member("ready")?.boolValue == true
        let uptime: String = HTMLWriter.duration((status.member("uptime_seconds")?.int64Value ?? 0) * 1_000)
        html.tile(
            "This node", isReady ? "Ready" : "Not ready", note: "\(status.text("node")), up for \(uptime)",
            isBad: !isReady, to: nil)
        nodesTile(&html)
        if let phase = fact("replication") {
            let gap: String? = fact("completeness").flatMap { $0 == "complete" ? nil : $0.replacing("_", with: " ") }
            html.tile(
                "Replication", phase.prefix(1).uppercased() + phase.dropFirst(),
                note: gap.map { "may lack data: \($0)" } ?? "has all data", isBad: gap != nil, to: nil)
        }
        storageTile(&html)
        let counts: JSONValue? = status.member("counts")
        html.tile(
            "Registry entries", grouped(Int(counts?.member("entries")?.int64Value ?? 0)),
            note: fact("registry_memory") ?? "no memory limit", isBad: false, to: nil)
    }

    private func nodesTile(_ html: inout HTMLWriter) {
        guard let members else {
            let note: String =
                fact("gossip") ?? "off" != "off"
                ? "cannot list the members" : fact("store") == "memory" ? "standalone" : "nodes share the store"
            return html.tile("Nodes", note == "standalone" ? "1" : "–", note: note, isBad: false, to: nil)
        }
        // A node that has left was stopped on purpose.
        let expected: [JSONValue] = members.filter { $0.text("state") != "left" }
        let troubled: [JSONValue] = expected.filter { state(of: $0) != "alive" }
        let note: String =
            switch troubled.count {
            case 0 where expected.count == members.count: "all alive"
            case 0: "alive; \(members.count - expected.count) more left the cluster"
            case 1: "\(troubled[0].text("name")) is \(state(of: troubled[0]))"
            default: "\(troubled.count) need attention"
            }
        html.tile(
            "Nodes", "\(expected.count - troubled.count) of \(expected.count)", note: note, isBad: !troubled.isEmpty,
            to: nil)
    }

    private func storageTile(_ html: inout HTMLWriter) {
        let (value, note, isBad): (String, String, Bool) =
            switch (fact("store"), fact("data_dir"), fact("data")) {
            case (let store?, _, _) where store != "memory": (store, "external store", false)
            case (_, nil, _): ("Memory only", members == nil ? "lost on restart" : "lost if all nodes stop", false)
            case (_, let directory?, "ok"), (_, let directory?, nil): ("On disk", directory, false)
            case (_, let directory?, let problem?): ("Failing", "\(directory) \(problem)", true)
            }
        html.tile("Storage", value, note: note, isBad: isBad, to: nil)
    }

    private func otherFacts(_ html: inout HTMLWriter) {
        for (name, title) in Self.titles {
            if let value = fact(name) { html.property(title) { $0.text(value) } }
        }
        guard case .object(let facts)? = status.member("facts") else { return }
        for (name, value) in facts
        where !Self.summarized.contains(name) && !Self.titles.contains(where: { $0.key == name }) {
            html.property(name.replacing("_", with: " ")) { $0.text(value.stringValue ?? "") }
        }
    }

    /// The member's gossip state, or `not ready` if it is alive and should not receive traffic.
    private func state(of member: JSONValue) -> String {
        member.text("state") == "alive" && member.member("ready")?.boolValue == false
            ? "not ready" : member.text("state")
    }

    /// Members that need attention come first, and those that have left come last.
    private func rank(_ member: JSONValue) -> Int { ["alive": 1, "left": 2][state(of: member)] ?? 0 }

    private func row(_ member: JSONValue, _ html: inout HTMLWriter) {
        let (name, isSelf): (String, Bool) = (member.text("name"), member.member("self")?.boolValue == true)
        html.row(name) { html in
            html.cell(Self.name) { html in
                html.text(name)
                if isSelf { html.add(.span, .class("kind"), text: "this node") }
            }
            html.cell(Self.state) { html in
                html.status(state(of: member))
                // The time is that of the gossip state, which readiness does not change.
                guard state(of: member) == member.text("state"),
                    let time = CivilTime.unixMilliseconds(rfc3339: member.text("since"))
                else { return }
                html.add(.span, .class("kind")) { html in
                    html.text("since ")
                    html.time(time)
                }
            }
            html.cell(Self.inSync) { html in
                guard let peer = peers.first(where: { $0.text("name") == name }) else { return html.text("–") }
                let time: Int64? = CivilTime.unixMilliseconds(rfc3339: peer.text("agreed"))
                if let time { html.time(time) } else { html.text("not yet") }
            }
            html.cell(Self.roundTrip, member.double("rtt_ms").map(HTMLWriter.time(milliseconds:)) ?? "–")
            html.cell(Self.address, member.text("address"))
            html.cell(Self.version) { html in
                html.text(member.text("version"))
                guard !member.text("version").isEmpty, member.text("version") != status.text("version") else { return }
                html.add(.span, .class("kind"), text: "differs from this node")
            }
            guard hasDifferences else { return }
            let names: [String] = member.strings("differing_settings")
            html.cell(Self.differences, names.isEmpty ? "–" : names.joined(separator: ", "))
        }
    }
}

extension HTMLWriter {
    /// Formats a short duration in microseconds or milliseconds.
    static func time(milliseconds value: Double) -> String {
        guard value.isFinite, value >= 0, value < 1e9 else { return "–" }
        if value < 1 { return "\(decimal((value * 1_000).rounded())) µs" }
        return "\(decimal(value < 100 ? (value * 10).rounded() / 10 : value.rounded())) ms"
    }

    /// Formats a number, omitting `.0`.
    static func decimal(_ value: Double) -> String { Int64(exactly: value).map(String.init) ?? "\(value)" }
}

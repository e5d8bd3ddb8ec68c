import Basics
import HTTPServer
import JSON
import RegistryStore

/// The cluster's members and this node's status.
struct ClusterPage {
    /// Nil on a standalone server.
    let members: [JSONValue]?
    /// The API's error message if the members are unavailable.
    let problem: String
    let status: JSONValue?

    private static let name = Column("Node", "name")
    private static let state = Column("State", "state")
    private static let ready = Column("Ready", "count")
    private static let roundTrip = Column("Round trip", "trip")
    private static let address = Column("Address", "endpoint")
    private static let version = Column("Version", "source")
    private static let since = Column("Since", "time")

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Cluster")
        if let members {
            let columns = [Self.name, Self.state, Self.ready, Self.roundTrip, Self.address, Self.version, Self.since]
            html.table("Members", columns) { html in
                for member in members { row(member, &html) }
            }
        } else {
            html.add(.p, .class("empty"), text: problem)
        }
        guard let status else { return }
        html.add(.h2, text: "This node")
        html.add(.dl, .class("facts")) { html in
            html.property("node") { $0.text(status.text("node")) }
            html.property("version") { $0.text(status.text("version")) }
            html.property("uptime") {
                $0.text(HTMLWriter.duration(Int64((status.double("uptime_seconds") ?? 0) * 1_000)))
            }
            if case .object(let properties)? = status.member("facts") {
                for (name, value) in properties {
                    html.property(name.replacing("_", with: " ")) { $0.text(value.stringValue ?? "") }
                }
            }
        }
        UpstreamTable(upstreams: status.elements("upstreams")).write(into: &html)
        let warnings = status.strings("warnings")
        guard !warnings.isEmpty else { return }
        html.add(.h2, text: "Configuration warnings")
        html.add(.ul, .class("list")) { html in
            for warning in warnings { html.add(.li, text: warning) }
        }
    }

    private func row(_ member: JSONValue, _ html: inout HTMLWriter) {
        html.row(member.text("name")) { html in
            html.cell(Self.name) { html in
                html.text(member.text("name"))
                if member.member("self")?.boolValue == true { html.add(.span, .class("kind"), text: "this node") }
            }
            html.cell(Self.state) { $0.status(member.text("state")) }
            let isReady = member.member("ready")?.boolValue
            html.cell(Self.ready, isReady.map { $0 ? "yes" : "no" } ?? "–")
            html.cell(Self.roundTrip, member.double("rtt_ms").map(HTMLWriter.time(milliseconds:)) ?? "–")
            html.cell(Self.address, member.text("address"))
            html.cell(Self.version, member.text("version"))
            html.cell(Self.since) { html in
                if let time = CivilTime.unixMilliseconds(rfc3339: member.text("since")) { html.time(time) }
            }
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

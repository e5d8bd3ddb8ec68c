import Basics
import HTTPServer
import JSON
import RegistryStore

/// The status of the discovery sources.
struct SourcesPage {
    let sources: [JSONValue]

    private static let source = Column("Source", "name")
    private static let state = Column("State", "state")
    private static let location = Column("Location", "endpoint")
    private static let listed = Column("Last sync", "time")
    private static let objects = Column("Objects", "count")
    private static let entries = Column("Instances", "count")
    private static let writer = Column("Written by", "source")
    private static let problem = Column("Problems", "problem")

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Sources")
        guard !sources.isEmpty else {
            html.add(
                .p, .class("empty"),
                text: "No sources are configured. Start regdns with a flag such as --catalog-docker, "
                    + "--catalog-kubernetes or --catalog-files to discover services that do not register themselves.")
            return
        }
        let columns = [
            Self.source, Self.state, Self.location, Self.listed, Self.objects, Self.entries, Self.writer, Self.problem,
        ]
        html.table("Sources", columns) { html in
            for source in sources { row(source, &html) }
        }
    }

    private func row(_ source: JSONValue, _ html: inout HTMLWriter) {
        html.row("\(source.text("source")) \(source.text("place"))") { html in
            html.cell(Self.source) { html in
                html.add(.a, .href(Link(.services, ["source": source.text("source")])), text: source.text("source"))
            }
            html.cell(Self.state) { $0.status(source.text("state")) }
            html.cell(Self.location, source.text("place"))
            html.cell(Self.listed) { html in
                let time = CivilTime.unixMilliseconds(rfc3339: source.text("last_list"))
                if let time { html.time(time) } else { html.text("never") }
            }
            html.cell(Self.objects, HTMLWriter.decimal(source.double("things") ?? 0))
            html.cell(Self.entries, HTMLWriter.decimal(source.double("entries") ?? 0))
            html.cell(Self.writer, source.member("writer")?.boolValue == true ? "this node" : "another node")
            html.cell(Self.problem) { html in
                let problems = [source.text("problem")].filter { !$0.isEmpty } + source.strings("complaints")
                html.add(.ul) { html in
                    for problem in problems { html.add(.li, .class("why"), text: problem) }
                }
            }
        }
    }
}

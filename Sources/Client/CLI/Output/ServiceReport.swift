import JSON
import ServerRuntime

/// Formats service summaries.
enum ServiceReport {
    struct Service: Hashable, Sendable {
        let name: String
        let tags: [String]
        let instances: Int
        let up: Int
        /// The DNS name that resolves to all instances of the service.
        let dnsName: String?
    }

    static func services(of instances: [ListedInstance]) -> [Service] {
        Dictionary(grouping: instances, by: \.service).map { name, members in
            Service(
                name: name, tags: Set(members.flatMap(\.tags)).sorted(), instances: members.count,
                up: members.count { $0.status.isEmpty || $0.status.uppercased() == "UP" },
                // An instance's first name is the one that all instances of the service share.
                dnsName: members.lazy.compactMap(\.names.first).first)
        }.sorted { $0.name < $1.name }
    }

    static func print(_ services: [Service], _ format: OutputFormat) {
        switch format {
        case .table: StandardStreams.print(table(services).text(on: .standardOutput))
        case .json:
            let rows = services.map { service in
                JSONValue.object(
                    [
                        ("service_name", .string(service.name)), ("instances", .integer(service.instances)),
                        ("up", .integer(service.up)), ("tags", .texts(service.tags)),
                    ] + (service.dnsName.map { [("dns_name", .string($0))] } ?? []))
            }
            StandardStreams.print(JSONValue.array(rows).line)
        }
    }

    static func table(_ services: [Service]) -> TextTable {
        TextTable(
            columns: [
                .init(title: "SERVICE", cut: .end), .init(title: "INSTANCES", isNumber: true),
                .init(title: "UP", isNumber: true), .init(title: "TAGS", cut: .end, dropPriority: 2, defaultValue: "-"),
                .init(title: "NAME", cut: .middle, dropPriority: 1),
            ],
            rows: services.map { service in
                [
                    .init(service.name), .init("\(service.instances)"),
                    .init("\(service.up)", tone(up: service.up, of: service.instances)),
                    .init(service.tags.isEmpty ? "-" : service.tags.joined(separator: ",")),
                    .init(service.dnsName ?? "-"),
                ]
            })
    }

    static func tone(up: Int, of instances: Int) -> Screen.Tone? {
        up == 0 ? .down : up < instances ? .suspect : nil
    }
}

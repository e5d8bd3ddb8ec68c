import CommandSupport
import RegistryClient

/// Formats service summaries.
enum ServiceReport {
    struct Service: Hashable, Sendable {
        let name: String
        let tags: [String]
        let instances: Int
        let up: Int
        /// The DNS name that resolves to all instances of the service.
        let dnsName: String?
        /// Nil if no instance has checks or a drain.
        let health: HealthSummary?
    }

    static func services(of instances: [ServiceInstance]) -> [Service] {
        Dictionary(grouping: instances, by: \.service).map { name, serviceInstances in
            var health: [String: ServiceHealth] = [:]
            for instance in serviceInstances { health[instance.id] = instance.health }
            return Service(
                name: name, tags: Set(serviceInstances.flatMap(\.tags)).sorted(), instances: serviceInstances.count,
                up: serviceInstances.count(where: \.isUp),
                // An instance's first name is the one that all instances of the service share.
                dnsName: serviceInstances.lazy.compactMap(\.names.first).first, health: HealthSummary(health))
        }.sorted { $0.name < $1.name }
    }

    /// - Parameter failoverSites: By the service's name in lower case. Those without a local instance appear only in
    ///   the table, because a program may expect each service in the JSON to have one.
    static func print(_ services: [Service], failoverSites: [String: String], _ format: OutputFormat) {
        let remote: [Service] = Set(failoverSites.keys).subtracting(services.map { $0.name.lowercased() }).map {
            Service(name: $0, tags: [], instances: 0, up: 0, dnsName: nil, health: nil)
        }
        let rows: [Service] = (services + remote).sorted { $0.name < $1.name }
        var table: TextTable = table(rows)
        if !failoverSites.isEmpty {
            table.append(
                [.init(title: "FAILED OVER TO")],
                cells: rows.map { [.init(failoverSites[$0.name.lowercased()] ?? "-")] })
        }
        format.print(table: table, json: .array(services.map { json($0, site: failoverSites[$0.name.lowercased()]) }))
    }

    private static func json(_ service: Service, site: String?) -> JSONValue {
        var fields: [(String, JSONValue)] = [
            ("service_name", .string(service.name)), ("instances", .integer(service.instances)),
            ("up", .integer(service.up)), ("tags", .texts(service.tags)),
        ]
        if let dnsName = service.dnsName { fields.append(("dns_name", .string(dnsName))) }
        if let site { fields.append(("failover_site", .string(site))) }
        return .object(fields + (service.health?.fields ?? []))
    }

    static func table(_ services: [Service]) -> TextTable {
        var table = TextTable(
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
        HealthReport.appendColumns(to: &table, for: services.map(\.health))
        return table
    }

    static func tone(up: Int, of instances: Int) -> Screen.Tone? {
        up == 0 ? .down : up < instances ? .suspect : nil
    }
}

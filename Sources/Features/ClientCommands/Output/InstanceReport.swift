import Basics
import CommandSupport
import RegistryClient
import ServerRuntime

/// Formats instances.
enum InstanceReport {
    /// Prints instances sorted by service and ID.
    ///
    /// - Parameter service: The service name, if all instances belong to one service.
    static func print(_ instances: [ServiceInstance], _ format: OutputFormat, of service: String? = nil) {
        let sorted = instances.sorted { ($0.service, $0.id) < ($1.service, $1.id) }
        format.print(table: table(sorted, of: service), json: .array(sorted.map(\.json)))
        guard format == .table, service != nil, let checks = HealthReport.checks(of: sorted) else { return }
        StandardStreams.print("\n" + checks.text(on: .standardOutput))
        let moves: [String] = sorted.compactMap(HealthReport.move)
        if !moves.isEmpty { StandardStreams.print("\n" + moves.joined(separator: "\n")) }
    }

    /// Returns the instance table. Lease and TTL are adjacent columns because users often confuse them.
    static func table(_ instances: [ServiceInstance], of service: String? = nil) -> TextTable {
        var table = TextTable(
            columns: [
                .init(title: "SERVICE", cut: .end, defaultValue: service), .init(title: "ID", cut: .middle),
                .init(title: "ENDPOINT", cut: .middle), .init(title: "TYPE", dropPriority: 6, defaultValue: "tcp"),
                .init(title: "STATUS"), .init(title: "LEASE", dropPriority: 2),
                .init(title: "TTL", dropPriority: 5, defaultValue: "default"),
                .init(title: "TAGS", cut: .end, dropPriority: 4, defaultValue: "-"),
                .init(title: "IN DNS", cut: .end, dropPriority: 1, defaultValue: "yes"),
                .init(title: "NAMES", cut: .end, dropPriority: 3),
            ],
            rows: instances.map { instance in
                [
                    .init(instance.service), .init(instance.id), .init(instance.endpoint),
                    .init(instance.type.rawValue),
                    statusCell(instance.status.rawValue),
                    .init(instance.lease.map(DurationText.format) ?? "none"),
                    .init(instance.answerTTL.map(DurationText.format) ?? "default"),
                    .init(instance.tags.isEmpty ? "-" : instance.tags.joined(separator: ",")),
                    dnsCell(instance),
                    .init(instance.names.isEmpty ? "-" : instance.names.joined(separator: ",")),
                ]
            })
        HealthReport.appendColumns(to: &table, for: instances.map(\.health))
        if service != nil { appendRoutingColumns(to: &table, for: instances) }
        return table
    }

    /// Adds each column that has a value for any instance. They come last, so that the others keep their positions.
    private static func appendRoutingColumns(to table: inout TextTable, for instances: [ServiceInstance]) {
        let columns: [(title: String, values: [String?])] = [
            ("PRIORITY", instances.map { $0.srvPriority.map(String.init) }),
            ("WEIGHT", instances.map { $0.srvWeight.map(String.init) }),
            ("SHARE", instances.map { $0.share.map(PlainText.percentage) }),
        ]
        for (title, values) in columns where values.contains(where: { $0 != nil }) {
            table.append(
                [.init(title: title, isNumber: true, dropPriority: 1)], cells: values.map { [.init($0 ?? "default")] })
        }
        guard instances.contains(where: { $0.dnsLocality != nil }) else { return }
        table.append(
            [.init(title: "LOCALITY", dropPriority: 1)], cells: instances.map { [.init($0.dnsLocality ?? "-")] })
    }

    private static func dnsCell(_ instance: ServiceInstance) -> TextTable.Cell {
        guard let reason = instance.dnsReason else { return instance.isStandby ? "standby" : "yes" }
        // The REASON column already explains an unhealthy instance.
        return .init(instance.health?.state.isHealthy == false ? "no" : "no: \(reason)", .suspect)
    }

    private static func statusCell(_ status: String) -> TextTable.Cell {
        switch status.uppercased() {
        case "": "-"
        case "UP": .init(status)
        case "STARTING", "WARNING": .init(status, .suspect)
        default: .init(status, .down)
        }
    }
}

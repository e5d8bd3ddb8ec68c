import Basics
import JSON
import RegistryClient
import ServerRuntime

/// Formats instances.
enum InstanceReport {
    /// Prints instances sorted by service and ID.
    ///
    /// - Parameter service: The service name, if all instances belong to one service.
    static func print(_ instances: [ListedInstance], _ format: OutputFormat, of service: String? = nil) {
        let sorted = instances.sorted { ($0.service, $0.id) < ($1.service, $1.id) }
        switch format {
        case .json: StandardStreams.print(JSONValue.array(sorted.map(\.json)).line)
        case .table:
            StandardStreams.print(table(sorted, of: service).text(on: .standardOutput))
            guard service != nil, let checks = HealthReport.checks(of: sorted) else { return }
            StandardStreams.print("\n" + checks.text(on: .standardOutput))
        }
    }

    /// Returns the instance table. Lease and TTL are adjacent columns because users often confuse them.
    static func table(_ instances: [ListedInstance], of service: String? = nil) -> TextTable {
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
                    .init(instance.service), .init(instance.id), .init(instance.endpoint), .init(instance.endpointType),
                    .init(instance.status.isEmpty ? "-" : instance.status, tone(ofStatus: instance.status)),
                    .init(instance.leaseSeconds.map { DurationText.format(.seconds($0)) } ?? "none"),
                    .init(instance.answerTTL.map { DurationText.format(.seconds($0)) } ?? "default"),
                    .init(instance.tags.isEmpty ? "-" : instance.tags.joined(separator: ",")),
                    dnsCell(instance),
                    .init(instance.names.isEmpty ? "-" : instance.names.joined(separator: ",")),
                ]
            })
        if instances.contains(where: { $0.health != nil }) {
            table.append(HealthReport.columns, cells: instances.map { HealthReport.cells($0.health) })
        }
        return table
    }

    private static func dnsCell(_ instance: ListedInstance) -> TextTable.Cell {
        guard let reason = instance.dnsReason else { return "yes" }
        // The REASON column already explains an unhealthy instance.
        return .init(instance.health?.state.isHealthy == false ? "no" : "no: \(reason)", .suspect)
    }

    private static func tone(ofStatus status: String) -> Screen.Tone? {
        switch status.uppercased() {
        case "", "UP": nil
        case "STARTING", "WARNING": .suspect
        default: .down
        }
    }
}

import CommandSupport
import RegistryClient

/// Formats routing policies.
enum PolicyReport {
    static func print(_ policy: ServicePolicy, of service: String, _ format: OutputFormat) {
        format.print(table: table([(service, policy)]), json: json(policy, of: service))
    }

    static func print(_ policies: [(service: String, policy: ServicePolicy)], _ format: OutputFormat) {
        format.print(table: table(policies), json: .array(policies.map { json($0.policy, of: $0.service) }))
    }

    private static func json(_ policy: ServicePolicy, of service: String) -> JSONValue {
        .object([("service", .string(service))] + policy.fields)
    }

    private static func table(_ policies: [(service: String, policy: ServicePolicy)]) -> TextTable {
        var table = TextTable(
            columns: [
                .init(title: "SERVICE", cut: .end), .init(title: "FAIL OPEN"), .init(title: "FAILOVER"),
                .init(title: "WEIGHTED"), .init(title: "MAX ANSWERS"),
            ],
            rows: policies.map { service, policy in
                let texts: [String] = [
                    service, policy.failOpenPercent.map { "\($0)%" } ?? "off", policy.failover ? "on" : "off",
                    policy.weighted ? "on" : "off", policy.maxAnswers.map { "\($0)" } ?? "off",
                ]
                return texts.map { TextTable.Cell($0) }
            })
        if policies.contains(where: { $0.policy.prefersLocal || $0.policy.minLocalPercent != nil }) {
            table.append(
                [.init(title: "PREFER LOCAL"), .init(title: "MIN LOCAL")],
                cells: policies.map { _, policy in
                    [
                        .init(policy.prefersLocal ? "on" : "off"),
                        .init(policy.minLocalPercent.map { "\($0)%" } ?? "off"),
                    ]
                })
        }
        let sites: [String] = policies.map { $0.policy.failoverSites.joined(separator: ",") }
        if !sites.allSatisfy(\.isEmpty) {
            table.append([.init(title: "SITE FAILOVER")], cells: sites.map { [.init($0.isEmpty ? "off" : $0)] })
        }
        return table
    }
}

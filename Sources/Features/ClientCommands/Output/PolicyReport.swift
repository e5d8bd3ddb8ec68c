import JSON
import RegistryClient
import ServerRuntime

/// Formats routing policies.
enum PolicyReport {
    static func print(_ policy: ServicePolicy, of service: String, _ format: OutputFormat) {
        switch format {
        case .table: print([(service, policy)], format)
        case .json: StandardStreams.print(json(policy, of: service).line)
        }
    }

    static func print(_ policies: [(service: String, policy: ServicePolicy)], _ format: OutputFormat) {
        switch format {
        case .table: StandardStreams.print(table(policies).text(on: .standardOutput))
        case .json: StandardStreams.print(JSONValue.array(policies.map { json($0.policy, of: $0.service) }).line)
        }
    }

    private static func json(_ policy: ServicePolicy, of service: String) -> JSONValue {
        .object([("service", .string(service))] + policy.fields)
    }

    private static func table(_ policies: [(service: String, policy: ServicePolicy)]) -> TextTable {
        TextTable(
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
    }
}

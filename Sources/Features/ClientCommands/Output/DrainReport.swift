import CommandSupport
import RegistryClient

/// Formats drains, and the results of `regdns drain` and `regdns undrain`.
enum DrainReport {
    /// Prints the instances whose drain changed.
    ///
    /// - Parameter action: `drained` or `undrained`.
    static func print(_ action: String, ids: [String], of service: String, _ format: OutputFormat) {
        format.print(ids.map { "\(action) \(service)/\($0)" }, json: [action: .texts(ids)])
    }

    /// Prints the host whose drain changed, with its current instances.
    static func print(_ action: String, host: String, instances: [ServiceInstance], _ format: OutputFormat) {
        format.print(
            ["\(action) host \(host) (\(count(instances.count)))"],
            json: [action: .texts(instances.map(\.id).sorted()), "host": .string(host)])
    }

    /// Prints a list of drains.
    ///
    /// - Parameter instances: The namespace's instances, which supply the service names.
    static func print(_ drains: [ServiceDrain], instances: [ServiceInstance], _ format: OutputFormat) {
        format.print(table: table(drains, instances), json: .array(drains.map(\.json)))
    }

    private static func table(_ drains: [ServiceDrain], _ instances: [ServiceInstance]) -> TextTable {
        let services = Dictionary(instances.map { ($0.id, $0.service) }) { first, _ in first }
        return TextTable(
            columns: [
                .init(title: "TARGET", cut: .middle), .init(title: "SINCE", dropPriority: 1),
                .init(title: "REASON", cut: .end),
            ],
            rows: drains.map { drain in
                let target: String =
                    switch drain.target {
                    case .instance(let id): services[id].map { "\($0)/\(id)" } ?? "\(id) (not registered)"
                    case .host(let host): "host \(host)"
                    }
                return [.init(target), HealthReport.time(drain.since), HealthReport.text(drain.reason)]
            })
    }

    private static func count(_ instances: Int) -> String { instances == 1 ? "1 instance" : "\(instances) instances" }
}

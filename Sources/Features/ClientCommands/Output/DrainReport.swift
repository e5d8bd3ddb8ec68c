import Basics
import JSON
import RegistryClient
import ServerRuntime

/// Formats drains, and the results of `regdns drain` and `regdns undrain`.
enum DrainReport {
    /// Prints the instances whose drain changed.
    ///
    /// - Parameter action: `drained` or `undrained`.
    static func print(_ action: String, ids: [String], of service: String, _ format: OutputFormat) {
        switch format {
        case .table: for id in ids { StandardStreams.print(PlainText.oneLine("\(action) \(service)/\(id)")) }
        case .json: StandardStreams.print(JSONValue.object([(action, .texts(ids))]).line)
        }
    }

    /// Prints the host whose drain changed, with its current instances.
    static func print(_ action: String, host: String, instances: [ListedInstance], _ format: OutputFormat) {
        switch format {
        case .table: StandardStreams.print(PlainText.oneLine("\(action) host \(host) (\(count(instances.count)))"))
        case .json:
            let ids = instances.map(\.id).sorted()
            StandardStreams.print(JSONValue.object([(action, .texts(ids)), ("host", .string(host))]).line)
        }
    }

    /// Prints a list of drains.
    ///
    /// - Parameter instances: The namespace's instances, which supply the service names.
    static func print(_ drains: [ServiceDrain], instances: [ListedInstance], _ format: OutputFormat) {
        switch format {
        case .table: StandardStreams.print(table(drains, instances).text(on: .standardOutput))
        case .json: StandardStreams.print(JSONValue.array(drains.map(\.json)).line)
        }
    }

    private static func table(_ drains: [ServiceDrain], _ instances: [ListedInstance]) -> TextTable {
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

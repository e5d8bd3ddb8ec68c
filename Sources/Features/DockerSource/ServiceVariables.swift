import Basics
import Discovery
import JSON
import RegistryStore

/// The `SERVICE_*` environment variables and labels for one container port: `SERVICE_NAME=web`, or
/// `SERVICE_80_NAME=web` for port 80 only.
struct ServiceVariables {
    private static let prefix = "SERVICE_"
    private var values: [String: String] = [:]
    /// The keys set for this port specifically, which override the general ones.
    private var portSpecificKeys: Set<String> = []

    init(_ container: Container, port: String) {
        // Labels come last, so they override variables.
        let labels = container.labels.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
        for assignment in container.environment + labels {
            let parts = assignment.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, parts[0].hasPrefix(Self.prefix) else { continue }
            take(parts[0].dropFirst(Self.prefix.count).lowercased(), String(parts[1]), port)
        }
    }

    private mutating func take(_ key: String, _ value: String, _ port: String) {
        let parts = key.split(separator: "_", maxSplits: 1, omittingEmptySubsequences: false)
        if parts.count == 2, Int(parts[0]) != nil {
            guard parts[0] == port else { return }
            values[String(parts[1])] = value
            portSpecificKeys.insert(String(parts[1]))
        } else if !portSpecificKeys.contains(key) {
            values[key] = value
        }
    }

    /// Whether the port has a name of its own, even an empty one.
    var namesPort: Bool { portSpecificKeys.contains("name") }

    subscript(key: String) -> String? { values[key] }

    /// Removes and returns a value, so that it is not included in `json`.
    mutating func take(_ key: String) -> String { values.removeValue(forKey: key) ?? "" }

    /// The name of the variable that requests a script check, if any.
    var program: String? { ServiceCheck.program(values) }

    /// Whether the port has a check that expects heartbeats.
    var hasTTLCheck: Bool {
        if case .heartbeat? = ServiceCheck(words: values, at: "")?.probe { true } else { false }
    }

    /// The interval of the `SERVICE_CHECK_*` check, or how long its heartbeats are valid; nil without such a check.
    var checkInterval: Duration? {
        guard let check = ServiceCheck(words: values, at: "") else { return nil }
        if case .heartbeat(let validity) = check.probe { return DurationText.parse(validity) }
        return DurationText.parse(check.interval)
    }

    /// The remaining values as a JSON object of strings; nil if there are none.
    var json: [UInt8]? {
        guard !values.isEmpty else { return nil }
        return JSONValue.object(values.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }).serialized()
    }
}

import Basics
import JSON
import RegistryStore

/// The last report of a TTL check. It is stored with the TTL as its lease, so any node can accept a report, and the
/// record disappears when the report is no longer valid.
struct CheckReport: Equatable {
    var state: HealthState
    var output: String
    /// The `reportMark` of the result that the check had at the time of the report. Only a report with this mark ends
    /// the pending state, so a new instance never passes on the report of an earlier one with the same ID. Earlier
    /// releases set it only for a pending check.
    var mark: Int64?

    static let maxOutputBytes = 1_024
    private static let keyPrefix = Array("report/".utf8)
    private static let separator = UInt8(ascii: "/")

    static func key(instance: String, check: String) -> [UInt8] {
        keyPrefix + KeyLayout.definitionKey(of: instance) + [separator] + KeyLayout.definitionKey(of: check)
    }

    /// Returns the instance ID in a report's key, or nil if the key is not a report's.
    static func instance(ofKey key: [UInt8]) -> String? {
        guard key.starts(with: keyPrefix) else { return nil }
        return KeyLayout.decode(key.dropFirst(keyPrefix.count).prefix { $0 != separator })
    }

    var value: [UInt8] {
        var fields: [(String, JSONValue)] = [("state", .string(state.rawValue)), ("output", .string(output))]
        if let mark { fields.append(("pending_since", .integer(Int(mark)))) }
        return JSONValue.object(fields).serialized()
    }

    /// Returns the results that the reports imply for an instance's TTL checks, by check ID.
    ///
    /// - Parameter detectsExpiry: False while this node may lack some records.
    static func results(
        of entry: Entry, in registry: Registry, detectsExpiry: Bool, now: Int64
    ) -> [String: CheckResult] {
        guard let instance = entry.instance, let health = instance.health else { return [:] }
        var results: [String: CheckResult] = [:]
        for check in health.checks where !check.isActive {
            let key = key(instance: instance.id, check: check.id)
            let record: Entry? = registry.entry(namespace: entry.namespace.with(.health), key: key)
            let report: CheckReport? = record.flatMap(CheckReport.init)
            guard let stored = health.result(of: check), report != nil || detectsExpiry else { continue }
            if stored.isPending, report?.mark != stored.since { continue }
            if registry.isReplicating, let record, report?.predates(stored, writtenAt: record.version, check) == true {
                continue
            }
            results[check.id] =
                report.map { stored.reporting($0.state, output: $0.output, now: now) } ?? stored.expiring(now: now)
        }
        return results
    }

    /// Returns whether the result already accounts for the report. A cut-off node can bring back a report that has
    /// expired, and a successor inherits one along with the result.
    private func predates(_ result: CheckResult, writtenAt version: Version, _ check: HealthCheck) -> Bool {
        guard let mark, mark != result.reportMark else { return false }
        return result.passes == 0 && state == result.state
            || version.milliseconds + check.ttl.wholeMilliseconds / 2 < result.since
    }
}

extension CheckResult {
    /// Identifies the result in a report. It changes with the state, and with a takeover.
    var reportMark: Int64 { passes == 0 ? ~since : since }
}

extension CheckReport {
    /// Returns nil if the value is malformed.
    init?(_ entry: Entry) {
        guard let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }),
            let state = json.member("state")?.stringValue.flatMap(HealthState.init)
        else { return nil }
        self.init(
            state: state, output: json.text("output"),
            mark: json.member("pending_since")?.int64Value)
    }
}

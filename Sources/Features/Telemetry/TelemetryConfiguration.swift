import DNSServer
import FoundationEssentials
package import Settings

/// The values of `TelemetrySettings`, parsed and validated.
package struct TelemetryConfiguration: Sendable {
    /// Which queries are logged, or nil if the query log is off.
    let queryLog: QueryTap.Selection?
    /// The query log's path, or nil for standard error.
    let queryLogFile: String?
    let dnstap: DnstapDestination

    package init(_ values: SettingValues) {
        queryLog = values.value(TelemetrySettings.queryLog).flatMap(QueryTap.Selection.init)
        queryLogFile = values.value(TelemetrySettings.queryLogFile)
        dnstap = values.value(TelemetrySettings.dnstap) ?? .off
    }

    /// Returns warnings about settings that have no effect.
    package static func warnings(_ values: SettingValues) -> [String] {
        let configuration = Self(values)
        guard configuration.queryLog == nil, configuration.queryLogFile != nil else { return [] }
        return ["\(values.location(of: "query-log-file")) has no effect: --query-log is off; set it to sampled or all"]
    }

    /// Returns warnings about output files that cannot be written, for `check-config`.
    package func checkFiles(_ values: SettingValues) -> [String] {
        var warnings: [String] = []
        if queryLog != nil, let path = queryLogFile {
            warnings += Self.outputWarnings(
                path: path, setting: values.location(of: TelemetrySettings.queryLogFile.spec.name))
        }
        if case .file(let path) = dnstap {
            warnings += Self.outputWarnings(
                path: path, setting: values.location(of: TelemetrySettings.dnstap.spec.name))
        }
        return warnings
    }

    /// Returns a warning if the output file at `path` is not writable.
    ///
    /// This is not an error, because the service may run as another user, and systemd creates its log directory at
    /// startup.
    private static func outputWarnings(path: String, setting: String) -> [String] {
        let files = FileManager.default
        let directory = URL(filePath: path).deletingLastPathComponent().path(percentEncoded: false)
        guard !files.isWritableFile(atPath: files.fileExists(atPath: path) ? path : directory) else { return [] }
        let why = files.fileExists(atPath: directory) ? "this user cannot write it" : "its directory does not exist"
        return ["\(setting) \(path): \(why), so 'regdns serve' would fail to start"]
    }
}

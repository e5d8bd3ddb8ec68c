package import Settings

/// The settings of the query log and dnstap. `TraceSettings` has those of tracing.
package enum TelemetrySettings {
    static let queryLog = Setting(
        "query-log", "off|sampled|all", .oneOf("off", "sampled", "all"), default: "off",
        reloadable: true,
        help: "Log DNS queries and their results: all of them, or a sample of at most 10 per second.")
    static let queryLogFile = Setting(
        "query-log-file", "FILE", .path, note: "standard error",
        reloadable: true, createsPath: true,
        help: "File for the query log. At 64 MiB it is rotated to FILE.1.")
    static let dnstap = Setting(
        "dnstap", "unix:PATH|HOST:PORT|FILE", .dnstap, default: "off",
        help: "Send all DNS queries and responses to a dnstap collector or file.")

    package static let all = [queryLog.spec, queryLogFile.spec, dnstap.spec]
}

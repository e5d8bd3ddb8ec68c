package import FeatureAPI
import Logging
package import Settings

/// The query log, dnstap and traces.
package struct TelemetryFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [
        .operations: TelemetrySettings.all + TraceSettings.all
    ]

    package let configuration: TelemetryConfiguration
    /// Nil if tracing is off.
    package let traces: TraceConfiguration?
    private var traceWarnings: [String] = []

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = TelemetryConfiguration(values)
        traces = try TraceConfiguration(values, warnings: &traceWarnings)
        if traces != nil { plan.logMetadata = .traceIDs }
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        TelemetryConfiguration.warnings(values) + TraceConfiguration.warnings(values) + traceWarnings
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) -> [String] { configuration.checkFiles(values) }

    package func prepare(_ server: Server) throws(UserError) {
        let queryLog = try QueryLogWriter(configuration, context: server.context)
        server.queryTaps.append(queryLog.tap.makeRing)
        server.add(queryLog)
        if let dnstap = try DnstapPart(configuration, context: server.context) {
            server.queryTaps.append(dnstap.tap.makeRing)
            server.forwarderTaps.append(dnstap.tap.makeRing)
            server.add(dnstap)
        }
        if let traces {
            let exporter = TraceExporter(traces, context: server.context)
            server.http.tracer = exporter
            server.tracedWriter = { TracedWriter(writer: $0) }
            server.add(exporter)
        }
    }
}

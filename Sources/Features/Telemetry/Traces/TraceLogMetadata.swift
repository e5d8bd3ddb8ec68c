import HTTPServer
package import Logging

extension Logger.MetadataProvider {
    /// Adds the trace and span IDs to lines that are logged while a request is handled.
    package static let traceIDs = Logger.MetadataProvider {
        guard let trace = RequestTrace.current else { return [:] }
        return ["trace_id": "\(trace.traceText)", "span_id": "\(RequestTrace.text(trace.span))"]
    }
}

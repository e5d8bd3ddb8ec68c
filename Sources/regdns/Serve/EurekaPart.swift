import Eureka
import HTTPServer

/// Exports the metrics of the Eureka API.
struct EurekaPart: ServerPart {
    let api: EurekaDoor

    func metrics() -> [MetricFamily] { api.metrics() }
}

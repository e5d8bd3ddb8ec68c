import EurekaAPI
import HTTPServer

/// Exports the metrics of the Eureka API.
struct EurekaPart: ServerPart {
    let api: EurekaAPI

    func metrics() -> [MetricFamily] { api.metrics() }
}

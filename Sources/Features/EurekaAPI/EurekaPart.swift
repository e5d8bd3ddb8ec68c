package import Metrics
import ServerRuntime

/// Exports the metrics of the Eureka API.
package struct EurekaPart: ServerPart {
    private let api: EurekaAPI

    package init(api: EurekaAPI) { self.api = api }

    package func metrics() -> [MetricFamily] { api.metrics() }
}

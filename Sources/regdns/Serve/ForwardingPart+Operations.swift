import CLI
import DNSClient
import DNSForwarder
import DNSWire
import HTTPAdmin
import HTTPServer

extension ForwardingPart {
    /// Adds the upstream status and the cache flush to the HTTP API.
    func connect(to providers: inout OperationsAPI.Providers) {
        providers.upstreams = { upstreams.map(Self.status) }
        providers.flushCache = { text throws(APIError) in
            do throws(QuestionParseError) {
                let name = try Question(text, type: nil).name.folded
                return (name.description, flushCache(name))
            } catch {
                throw APIError(.badRequest, OperationsAPI.flushFailure, detail: "name: \(error.why)")
            }
        }
    }

    private static func status(of upstream: UpstreamStatistics) -> OperationsAPI.Upstream {
        OperationsAPI.Upstream(
            address: upstream.address.description,
            zones: (upstream.isDefault ? ["."] : []) + upstream.zones.map(\.textWithoutFinalDot),
            state: upstream.health.rawValue,
            latencyMilliseconds: upstream.smoothedLatency.map { ($0 / .microseconds(1)).rounded() / 1000 },
            queries: upstream.queries,
            errors: UpstreamFailure.Kind.allCases.map { ($0.rawValue, upstream.errors[$0, default: 0]) },
            lastError: upstream.lastError?.message)
    }
}

import APISupport
package import CommandSupport
import DNSClient
package import DNSServer
import DNSWire
package import FeatureAPI
import HTTPServer
package import Settings

/// Forwards and caches the queries for external names.
package struct ForwardingFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.forwarding: ForwardSettings.all]
    package static let subcommands: Subcommands = [.data: [CacheCommand.self]]

    package let configuration: ForwardingConfiguration
    private var part: ForwardingPart?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        let configuration = try ForwardingConfiguration(values, served: plan.servedDomains)
        self.configuration = configuration
        plan.isForwardingOff = configuration.isOff
        plan.resolvers = { configuration.resolvers() }
        plan.maxOutgoingSockets.append { configuration.maxInFlight(memory: $0) }
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] { configuration.warnings }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.checkFiles()
    }

    package mutating func prepare(_ server: Server) {
        part = ForwardingPart(
            configuration, context: server.context, taps: server.forwarderTaps, hasTenants: !server.plan.isOpen)
        part?.connect(to: &server.http.status)
        server.forwarding = part
        server.add(part)
    }

    package func connect(_ server: Server, dns: DNSPart) throws(UserError) { try part?.loadUpstreams() }
}

extension ForwardingPart {
    /// Adds the upstream status and the cache flush to the HTTP API.
    fileprivate func connect(to providers: inout StatusProviders) {
        providers.upstreams = { upstreams.map(Self.status) }
        providers.flushCache = { text throws(APIError) in
            do throws(QuestionParseError) {
                let name = try Question(text, type: nil).name.folded
                return (name.description, flushCache(name))
            } catch {
                throw APIError(.badRequest, StatusProviders.flushFailure, detail: "name: \(error.why)")
            }
        }
    }

    private static func status(of upstream: UpstreamStatistics) -> UpstreamSummary {
        UpstreamSummary(
            address: upstream.address.description,
            zones: (upstream.isDefault ? ["."] : []) + upstream.zones.map(\.textWithoutFinalDot),
            state: upstream.health.rawValue,
            latencyMilliseconds: upstream.smoothedLatency.map { ($0 / .microseconds(1)).rounded() / 1000 },
            queries: upstream.queries,
            errors: UpstreamFailure.Kind.allCases.map { ($0.rawValue, upstream.errors[$0, default: 0]) },
            lastError: upstream.lastError?.message)
    }
}

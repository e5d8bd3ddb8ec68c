package import DNSServer
import DNSWire
package import Metrics
package import RegistryStore
package import ServerRuntime
package import Settings
import Synchronization
package import TSIG

/// Serves dynamic updates (RFC 2136).
package final class UpdatePart: ServerPart {
    private static let reportedRCODEs: [RCODE] = [
        .noError, .formErr, .servFail, .nxDomain, .refused, .yxDomain, .yxRRSet, .nxRRSet, .notAuth, .notZone, .badVers,
    ]

    private let handler: UpdateHandler
    private let configuration: Mutex<UpdateConfiguration>

    /// Adds the handler to `server`. Throws if the policy names a key that `keyring` does not have.
    package init(
        _ configuration: UpdateConfiguration, context: ServerContext, server: DNSServerService, keyring: TSIGKeyring,
        registry: Registry, writer: any RegistryWriter, clock: RegistryClock
    ) throws(UserError) {
        if let error = configuration.missingKey(where: { keyring.key(named: $0) == nil }) { throw error }
        let view = server.view
        let processor = UpdateProcessor(writer: writer, log: UpdateLog(registry: registry), clock: clock) {
            view.isFilled ? view.contents(at: $0, deadlines: registry.deadlines, includesRRsets: $1) : nil
        }
        handler = UpdateHandler(
            processor: processor, keyring: keyring, policy: configuration.policy,
            logger: context.logs.loggerForEventLoops("update"))
        self.configuration = Mutex(configuration)
        server.add(handler)
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(UpdateSettings.policy.spec) else { return nil }
        let next = UpdateConfiguration(change.values)
        // The keyring reloads its files after the settings, so it does not have a new key yet.
        try next.check(keys: TSIGConfiguration(change.values).loadKeys(allowsEmptyFiles: true))
        return {
            self.configuration.withLock { $0 = next }
            self.handler.policy.withLock { $0 = next.policy }
        }
    }

    /// Revoking a key always succeeds, even if the policy still names it. The next start would fail, though.
    package var degradations: [Degradation] {
        let missing = configuration.withLock { $0 }.missingKey { handler.keyring.key(named: $0) == nil }
        return missing.map { [Degradation(what: "update", why: $0.line)] } ?? []
    }

    package func metrics() -> [MetricFamily] {
        guard handler.isEnabled else { return [] }
        let counts = handler.counts.withLock { $0 }
        let responses = Self.reportedRCODEs.map {
            MetricSample(counts.responses[$0] ?? 0, labels: [("rcode", $0.name)])
        }
        let changes = [
            MetricSample(counts.written, labels: [("change", "added")]),
            MetricSample(counts.removed, labels: [("change", "removed")]),
        ]
        return [
            MetricFamily(
                "regdns_update_responses_total", .counter,
                help: "Responses to dynamic updates, by RCODE, except those with an invalid signature.",
                samples: responses),
            MetricFamily(
                "regdns_update_records_total", .counter, help: "Records that dynamic updates added or removed.",
                samples: changes),
            .counter("regdns_update_replays_total", "Repeated updates that got their first result.", counts.replays),
            .gauge(
                "regdns_update_replay_entries", "Results that are stored to detect replays.",
                handler.processor.log.resultCount),
            .gauge("regdns_update_waiting", "Updates waiting for an earlier one.", handler.processor.waitingCount),
        ]
    }
}

package import DNSServer
package import DNSWire
package import Metrics
package import RegistryStore
package import ServerRuntime
package import Settings
import Synchronization
package import TSIG

/// Makes the SOA serial of a zone cover every change so far. Returns false if that is not possible now.
package typealias SerialPublisher = @Sendable (_ apex: OwnerName) async -> Bool

/// Serves dynamic updates (RFC 2136).
package final class UpdatePart: ServerPart {
    private static let reportedRCODEs: [RCODE] = [
        .noError, .formErr, .servFail, .nxDomain, .refused, .yxDomain, .yxRRSet, .nxRRSet, .notAuth, .notZone, .badVers,
    ]

    private let handler: UpdateHandler
    private let view: DNSView
    private let configuration: Mutex<UpdateConfiguration>

    /// Adds the handler to `server`. Throws if the policy names a key that `keyring` does not have.
    package init(
        _ configuration: UpdateConfiguration, context: ServerContext, server: DNSServerService, keyring: TSIGKeyring,
        registry: Registry, writer: any RegistryWriter, clock: RegistryClock, publishSerial: @escaping SerialPublisher
    ) throws(UserError) {
        if let error = configuration.missingKey(where: { keyring.key(named: $0) == nil }) { throw error }
        let view = server.view
        let processor = UpdateProcessor(
            writer: writer, log: UpdateLog(registry: registry), clock: clock, publishSerial: publishSerial,
            contents: { view.isFilled ? view.contents(at: $0, deadlines: registry.deadlines, includesRRsets: $1) : nil }
        )
        handler = UpdateHandler(
            processor: processor, keyring: keyring, policy: configuration.policy,
            logger: context.logs.loggerForEventLoops("update"))
        self.configuration = Mutex(configuration)
        self.view = view
        view.setAllowsUpdates(!configuration.policy.grants.isEmpty)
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
            self.view.setAllowsUpdates(!next.policy.grants.isEmpty)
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
        return counts.families() + [
            .counter(
                "regdns_update_responses_total",
                "Responses to dynamic updates, by RCODE, except those with an invalid signature.", by: "rcode",
                Self.reportedRCODEs.map { ($0.name, counts.responses[$0] ?? 0) }),
            .gauge(
                "regdns_update_replay_entries", "Results that are stored to detect replays.",
                handler.processor.log.resultCount),
            .gauge("regdns_update_waiting", "Updates waiting for an earlier one.", handler.processor.waitingCount),
        ]
    }
}

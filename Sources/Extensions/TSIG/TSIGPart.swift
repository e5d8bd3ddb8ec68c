package import DNSServer
import Logging
package import Metrics
package import ServerRuntime
package import Settings
import Synchronization

/// Loads the files of `--tsig-key-file` at startup and on SIGHUP, and answers signed queries.
package final class TSIGPart: ServerPart {
    private struct State {
        var configuration: TSIGConfiguration
        /// Why the last reload failed.
        var problem: String?
    }

    package let keyring: TSIGKeyring
    private let logger: Logger
    private let state: Mutex<State>

    package init(
        _ configuration: TSIGConfiguration, context: ServerContext, server: DNSServerService,
        clock: @escaping TSIGClock
    ) throws(UserError) {
        logger = context.logs.logger("tsig")
        keyring = TSIGKeyring(
            keys: try configuration.loadKeys(), logger: context.logs.loggerForEventLoops("tsig"), clock: clock)
        state = Mutex(State(configuration: configuration))
        server.add(SignedQueryHandler(keyring: keyring))
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(TSIGSettings.keyFiles.spec) else { return nil }
        let configuration = TSIGConfiguration(change.values)
        let keys = try configuration.loadKeys(allowsEmptyFiles: true)
        return {
            self.state.withLock { $0 = State(configuration: configuration) }
            self.keyring.use(keys)
        }
    }

    package func reload() async {
        let configuration = state.withLock { $0.configuration }
        guard !configuration.paths.isEmpty else { return }
        do {
            keyring.use(try configuration.loadKeys(allowsEmptyFiles: true))
            state.withLock { $0.problem = nil }
            logger.info("TSIG keys loaded", metadata: ["count": "\(keyring.keyCount)"])
        } catch {
            let problem = "\(error.line); the previous keys stay in use"
            state.withLock { $0.problem = problem }
            logger.error("\(problem)")
        }
    }

    package var degradations: [Degradation] {
        state.withLock { $0.problem }.map { [Degradation(what: "tsig", why: $0)] } ?? []
    }

    package func metrics() -> [MetricFamily] {
        guard state.withLock({ !$0.configuration.paths.isEmpty }) else { return [] }
        let counts = keyring.counts
        let failures = TSIGError.allCases.map {
            MetricSample(counts.failed[$0] ?? 0, labels: [("result", $0.description.lowercased())])
        }
        return [
            .gauge("regdns_tsig_keys", "TSIG keys that are loaded.", keyring.keyCount),
            MetricFamily(
                "regdns_tsig_requests_total", .counter, help: "DNS requests with a TSIG record, by result.",
                samples: [MetricSample(counts.verified, labels: [("result", "ok")])] + failures),
        ]
    }
}

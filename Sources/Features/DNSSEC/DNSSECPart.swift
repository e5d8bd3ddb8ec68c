import Basics
import DNSServer
import DNSWire
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
package import SignedResponses
import Synchronization

/// Loads the DNSSEC keys at startup and on SIGHUP, and follows their timing metadata.
///
/// If a reload fails, the previous keys stay in use and the error is reported as a degradation.
package final class DNSSECPart: Service, ServerPart {
    private struct State {
        var configuration: DNSSECConfiguration
        var ring = KeyRing()
        var zones: [ZoneKeys] = []
        /// The times, in seconds since 1970, for which `zones` is correct.
        var stablePeriod: Range<Int64> = .min ..< .max
        /// Why the keys could not be read the last time.
        var error: UserError?

        var problems: [String] {
            let effect = ring.keys.isEmpty ? "responses are not signed" : "the previous keys remain in use"
            return (error.map { ["\($0.line); \(effect)"] } ?? []) + zones.flatMap(\.problems)
        }
    }

    private let onlineSigner: OnlineSigner
    private let nowSeconds: @Sendable () -> Int64
    private let logger: Logger
    private let state: Mutex<State>
    /// Serializes changes, so that status requests need not wait for the signer's observers.
    private let updateLock = Mutex(())

    /// Loads all keys, so that the first response is signed.
    package convenience init(_ configuration: DNSSECConfiguration, context: ServerContext) throws(UserError) {
        try self.init(configuration, memory: context.memory, logger: context.logs.logger("dnssec")) {
            SystemTime.unixMilliseconds() / 1_000
        }
    }

    init(
        _ configuration: DNSSECConfiguration, memory: MemoryPlan = .unlimited, logger: Logger,
        nowSeconds: @escaping @Sendable () -> Int64
    ) throws(UserError) {
        self.logger = logger
        self.nowSeconds = nowSeconds
        onlineSigner = OnlineSigner(
            storedCapacity: memory.scaled(65_536, like: .signatures),
            synthesizedCapacity: memory.scaled(16_384, like: .signatures), nowSeconds: nowSeconds)
        state = Mutex(State(configuration: configuration))
        do {
            use(try configuration.readKeys(), configuration)
        } catch {
            // A shared setting must not keep every node from starting.
            guard configuration.isFromStore else { throw error }
            update { $0.error = error }
        }
    }

    /// The signer for the DNS server. It has no zones while there are no keys.
    package var signer: any ZoneSigner { onlineSigner }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            // The schedule is in wall-clock time, which can jump, so one long sleep would not do.
            while (try? await Task.sleep(for: .seconds(1))) != nil { self.followSchedule() }
        }
    }

    /// Reassigns the keys' roles if one of their times has passed.
    func followSchedule() {
        let now = nowSeconds()
        if !state.withLock({ $0.stablePeriod.contains(now) }) { update { _ in } }
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let current = state.withLock { $0.configuration }
        let next = DNSSECConfiguration(change.values, domains: current.domains, zoneFileApexes: current.zoneFileApexes)
        guard change.concerns(DNSSECSettings.key.spec, DNSSECSettings.denial.spec) else {
            // The next reload checks the keys against the current zone files.
            return { self.state.withLock { $0.configuration = next } }
        }
        let ring = try next.readKeys()
        return { self.use(ring, next) }
    }

    package func reload() async {
        let configuration = state.withLock { $0.configuration }
        do {
            use(try configuration.readKeys(), configuration)
        } catch {
            update { $0.error = error }
        }
    }

    private func use(_ ring: KeyRing, _ configuration: DNSSECConfiguration) {
        update { ($0.ring, $0.configuration, $0.error) = (ring, configuration, nil) }
    }

    /// Applies a change, passes the keys' current roles to the signer, and logs what is new.
    private func update(_ change: (inout State) -> Void) {
        updateLock.withLock { _ in
            let now = nowSeconds()
            let (old, new) = state.withLock { state in
                let old = state
                change(&state)
                state.zones = state.ring.zones(at: now)
                state.stablePeriod = state.ring.stablePeriod(around: now)
                return (old, state)
            }
            onlineSigner.use(new.zones, mode: new.configuration.denialMode)
            log(from: old, to: new)
        }
    }

    private func log(from old: State, to new: State) {
        for warning in new.ring.warnings where !old.ring.warnings.contains(warning) { logger.warning("\(warning)") }
        for problem in new.problems where !old.problems.contains(problem) { logger.error("\(problem)") }
        let before = Dictionary(old.zones.map { ($0.zone, $0.summary) }) { first, _ in first }
        for zone in new.zones where !zone.published.isEmpty && zone.summary != before[zone.zone] {
            logger.info("signing zone", metadata: ["zone": "\(zone.zone)", "keys": "\(zone.summary)"])
        }
        for zone in old.zones where new.ring.keys[zone.zone] == nil {
            logger.notice("zone is no longer signed", metadata: ["zone": "\(zone.zone)"])
        }
    }

    // MARK: Reporting

    package var degradations: [Degradation] { state.withLock { $0 }.problems.map { .init(what: "dnssec", why: $0) } }

    package var statusFields: [StatusField] {
        let state = state.withLock { $0 }
        let zones = state.zones.filter { !$0.published.isEmpty }.map {
            "\($0.zone.textWithoutFinalDot) (\($0.summary))"
        }
        guard !zones.isEmpty else { return [] }
        let shown = zones.prefix(10) + (zones.count > 10 ? ["\(zones.count - 10) more"] : [])
        return [
            (name: "dnssec", value: shown.joined(separator: ", ")),
            (name: "dnssec_denial", value: state.configuration.denialMode.rawValue),
        ]
    }

    package func metrics() -> [MetricFamily] {
        let state = state.withLock { $0 }
        guard !state.configuration.paths.isEmpty else { return [] }
        let keys = state.zones.map { MetricSample($0.published.count, labels: [("zone", $0.zone.textWithoutFinalDot)]) }
        return [MetricFamily("regdns_dnssec_keys", .gauge, help: "Keys in a zone's DNSKEY RRset.", samples: keys)]
            + onlineSigner.metrics()
    }
}

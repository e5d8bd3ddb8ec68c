package import DNSWire
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle

/// Reports the registry's status and metrics, and logs skipped values and expired or replaced instances once a second.
package struct RegistryReport: Service, ServerPart {
    private let registry: Registry
    private let store: String
    private let domains: [String]
    private let expiries = LeaseExpiryLogger()
    private let replacements = ReplacementLogger()
    private let listenAddresses = ListenAddressLogger()
    private let logger: Logger

    /// The maximum number of skipped values logged individually per second. The rest are logged as a count.
    static let maxLoggedValuesPerSecond = 10

    /// - Parameters:
    ///   - store: The name of the store, for the status.
    ///   - domains: The domains of the default namespace, for the status.
    package init(_ registry: Registry, store: String, domains: [OwnerName], logger: Logger) {
        self.registry = registry
        self.store = store
        self.domains = domains.map(\.textWithoutFinalDot)
        self.logger = logger
        registry.addObserver(expiries)
        registry.addObserver(replacements)
        registry.addObserver(listenAddresses)
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            var logged = LoggedValues()
            while (try? await Task.sleep(for: .seconds(1))) != nil {
                logSkippedValues(&logged)
                expiries.log(logger)
                replacements.log(logger)
                listenAddresses.log(logger)
            }
            replacements.log(logger)
            listenAddresses.log(logger)
        }
    }

    /// The skipped values that have already been logged.
    private struct LoggedValues {
        var total = 0
        var values: Set<SkippedValue> = []
    }

    /// Logs each newly skipped value once.
    private func logSkippedValues(_ logged: inout LoggedValues) {
        let total = registry.counts().skippedValuesTotal
        guard total > logged.total else { return }
        logged.total = total
        let current = registry.skippedValues()
        let new = current.filter { !logged.values.contains($0) }
        for value in new.prefix(Self.maxLoggedValuesPerSecond) {
            logger.warning(
                "skipping a stored value that is not a valid service record",
                metadata: ["key": "\(String(decoding: value.key, as: UTF8.self))", "reason": "\(value.reason)"]
                    .merging(value.namespace == .default ? [:] : ["namespace": "\(value.namespace)"]) { $1 })
        }
        if new.count > Self.maxLoggedValuesPerSecond {
            logger.warning(
                "skipping more invalid stored values; GET /api/v1/skipped lists them",
                metadata: ["count": "\(new.count - Self.maxLoggedValuesPerSecond)"])
        }
        logged.values = Set(current)
    }

    /// `domain` is the first domain, which is the only field that clients of the first release read.
    package var statusFields: [StatusField] {
        let all = domains.count > 1 ? [(name: "domains", value: domains.joined(separator: ","))] : []
        return [
            (name: "store", value: store),
            (name: "domain", value: domains.first ?? ""),
        ] + all
    }

    /// A tenant must not be able to degrade the node, so with tenants an invalid value is only a warning.
    package var degradations: [Degradation] {
        registry.limits.hasTenants ? [] : invalidValues.map { Degradation(what: "values", why: $0) }
    }

    package var statusWarnings: [String] { registry.limits.hasTenants ? invalidValues : [] }

    private var invalidValues: [String] {
        let skipped = registry.counts().skippedValues
        guard skipped > 0 else { return [] }
        return ["stored values that are not valid service records: \(skipped) (see GET /api/v1/skipped)"]
    }

    package func metrics() -> [MetricFamily] { RegistryMetrics.provider(registry)() }
}

import DNSServer
import DNSWire
import HTTPAdmin
import HTTPServer
import Logging
import RegistryStore
import ServiceLifecycle

/// Reports the registry's status and metrics, and logs skipped values and expired instances once a second.
struct RegistryReport: Service, ServerPart {
    private let registry: Registry
    private let settings: ServeSettings
    private let ends = LeaseExpiryLogger()
    private let logger: Logger

    /// The maximum number of skipped values logged individually per second. The rest are logged as a count.
    static let maxLoggedValuesPerSecond = 10

    init(_ registry: Registry, _ settings: ServeSettings, logger: Logger) {
        self.registry = registry
        self.settings = settings
        self.logger = logger
        registry.addObserver(ends)
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var told = LoggedValues()
            while (try? await Task.sleep(for: .seconds(1))) != nil {
                logSkippedValues(&told)
                ends.tell(logger)
            }
        }
    }

    /// The skipped values that have already been logged.
    private struct LoggedValues {
        var total = 0
        var values: Set<SkippedValue> = []
    }

    /// Logs each newly skipped value once.
    private func logSkippedValues(_ told: inout LoggedValues) {
        let total = registry.counts().skippedValuesTotal
        guard total > told.total else { return }
        told.total = total
        let current = registry.skippedValues()
        let new = current.filter { !told.values.contains($0) }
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
        told.values = Set(current)
    }

    /// `domain` is the first domain, which is the only field that clients of the first release read.
    var statusFields: [StatusField] {
        let domains = settings.tenants.own.domains.map(\.textWithoutFinalDot)
        let all = domains.count > 1 ? [(name: "domains", value: domains.joined(separator: ","))] : []
        return [
            (name: "store", value: settings.store.account.name),
            (name: "domain", value: settings.domain.textWithoutFinalDot),
        ] + all
    }

    var degradations: [Degradation] {
        let skipped = registry.counts().skippedValues
        guard skipped > 0 else { return [] }
        return [
            .init(
                what: "values",
                why: "stored values that are not valid service records: \(skipped) (see GET /api/v1/skipped)")
        ]
    }

    func metrics() -> [MetricFamily] { RegistryMetrics.provider(registry)() }
}

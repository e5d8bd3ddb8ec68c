package import Basics
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle

/// Reports the memory limit and how much of it is used, logs when the registry fills up, and lends its free memory
/// to the connections.
package struct MemoryReport: Service, ServerPart {
    private let limit: MemoryLimit
    private let plan: MemoryPlan
    private let registry: Registry
    private let connections: MemoryBudget?
    private let logger: Logger

    /// The registry counts as full above this part of its limit, because the next entry rarely fits exactly.
    private static let fullPercent = 98
    /// A registry that was full is logged as having room again below this part, so that the log does not flap.
    private static let recoveredPercent = 90
    /// The status warns above this part, before a tenant can reach its share of seven eighths.
    private static let warningPercent = 85
    /// The status warns above this part of the connections' budget. Waiting requests are rejected from seven eighths.
    private static let connectionsPercent = 75
    private static let remedy = "delete entries or raise --memory-limit"

    /// Logs a warning if the data that has been loaded into `registry` exceeds the limit.
    package init(
        _ limit: MemoryLimit, plan: MemoryPlan, registry: Registry, connections: MemoryBudget?, logger: Logger
    ) {
        self.limit = limit
        self.plan = plan
        self.registry = registry
        self.connections = connections
        self.logger = logger
        if let connections { registry.lendFreeMemory(to: connections) }
        guard let usage, usage.used > usage.limit else { return }
        logger.warning(
            "the stored data exceeds the memory limit; all of it is loaded, but new entries are rejected",
            metadata: ["reason": "\(Self.text(usage)); \(Self.remedy)"])
    }

    package func run() async throws {
        guard limit.bytes != nil else {
            try? await gracefulShutdown()
            return
        }
        await cancelWhenGracefulShutdown {
            var isFull = false
            while (try? await Task.sleep(for: .seconds(1))) != nil, let usage {
                if let connections { registry.lendFreeMemory(to: connections) }
                guard isFull != Self.exceeds(usage, isFull ? Self.recoveredPercent : Self.fullPercent) else { continue }
                isFull.toggle()
                if isFull {
                    logger.warning(
                        "the registry is full; rejecting writes that need more memory",
                        metadata: ["reason": "\(Self.text(usage)); \(Self.remedy)"])
                } else {
                    logger.notice("the registry has room again")
                }
            }
        }
    }

    package var statusFields: [StatusField] {
        [(name: "memory_limit", value: limit.text)]
            + (usage.map { [(name: "registry_memory", value: Self.text($0))] } ?? [])
    }

    package var degradations: [Degradation] {
        var problems: [String] = []
        if let usage, Self.exceeds(usage, Self.warningPercent) {
            let state = Self.exceeds(usage, Self.fullPercent) ? "full" : "almost full"
            problems.append("the registry is \(state) (\(Self.text(usage))); \(Self.remedy)")
        }
        if let connections, case let usage = (connections.count, connections.limit),
            Self.exceeds(usage, Self.connectionsPercent)
        {
            problems.append(
                "little memory is left for connections and waiting requests (\(Self.text(usage))); raise --memory-limit"
            )
        }
        return problems.map { .init(what: "memory", why: $0) }
    }

    package func metrics() -> [MetricFamily] {
        guard let bytes = limit.bytes, let usage else { return [] }
        return [
            .gauge("regdns_memory_limit_bytes", "Memory limit of the process (--memory-limit), in bytes.", bytes),
            .gauge(
                "regdns_memory_registry_bytes",
                "Estimated memory of the entries, with their names, checks and leases, in bytes.", usage.used),
            .gauge(
                "regdns_memory_registry_limit_bytes",
                "Value of regdns_memory_registry_bytes at which client writes are rejected.", usage.limit),
            .gauge(
                "regdns_memory_connections_bytes",
                "Estimated memory of open connections and waiting requests, in bytes.",
                connections?.count ?? 0),
            .gauge(
                "regdns_memory_connections_limit_bytes",
                "Value of regdns_memory_connections_bytes at which new connections are rejected.",
                connections?.limit ?? 0),
            MetricFamily(
                "regdns_memory_share_bytes", .gauge, help: "Part of the memory limit for each cache and buffer pool.",
                samples: MemoryShare.allCases.map {
                    MetricSample(plan.unused.contains($0) ? 0 : plan.bytes(for: $0), labels: [("share", $0.rawValue)])
                }),
        ]
    }

    /// An estimated size and the size at which requests are rejected, in bytes.
    private typealias Usage = (used: Int, limit: Int)

    /// Nil without a memory limit.
    private var usage: Usage? {
        registry.limits.ceilings.map { (registry.counts().usedBytes, $0.clientBytes - (connections?.borrowed ?? 0)) }
    }

    private static func exceeds(_ usage: Usage, _ percent: Int) -> Bool { usage.used > usage.limit / 100 * percent }

    private static func text(_ usage: Usage) -> String {
        "\(ByteSize.format(usage.used)) of \(ByteSize.format(usage.limit)) used"
    }
}

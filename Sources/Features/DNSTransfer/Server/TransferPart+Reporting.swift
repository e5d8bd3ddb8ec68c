import DNSServer
import DNSWire
package import Metrics
package import ServerRuntime
import Synchronization
import TSIG

/// The status and metrics of zone transfers. There are none while transfers are disabled.
extension TransferPart {
    package var statusFields: [StatusField] {
        guard let versions = state.withLock({ $0.publisher })?.versions else { return [] }
        let counts = handler.counters.values
        let zones = "\(versions.count) \(versions.count == 1 ? "zone" : "zones")"
        let full = (counts.completed[.axfr] ?? 0) + (counts.completed[.fallback] ?? 0)
        let sent = "\(full) full and \(counts.completed[.ixfr] ?? 0) incremental sent"
        return [(name: "transfers", value: "\(zones), \(sent), \(counts.refused.values.reduce(0, +)) refused")]
    }

    package var degradations: [Degradation] {
        let missing = Set(state.withLock { $0.configuration.keyNames }.filter { keyring.key(named: $0) == nil })
        let keys = missing.sorted().map { "the TSIG key \"\($0.textWithoutFinalDot)\" is no longer loaded" }
        let zones = state.withLock { $0.publisher }?.problems ?? []
        return (keys + zones + notifier.problems + [serials.problem].compactMap(\.self)).map {
            Degradation(what: "transfers", why: $0)
        }
    }

    package func metrics() -> [MetricFamily] {
        guard let versions = state.withLock({ $0.publisher })?.versions else { return [] }
        return transferMetrics + zoneMetrics(versions) + notifyMetrics
    }

    private var transferMetrics: [MetricFamily] {
        let counts = handler.counters.values
        return counts.families() + [
            .counter(
                "regdns_transfers_total",
                "Completed zone transfers, by type of response. A fallback is the whole zone in response to "
                    + "IXFR, and soa means that the client is up to date or must use TCP.", by: "type",
                TransferKind.labeled(counts.completed)),
            .counter(
                "regdns_transfers_refused_total", "Zone transfers that were not started, by reason.", by: "reason",
                TransferRefusal.labeled(counts.refused)),
            .counter(
                "regdns_transfer_skipped_aliases_total",
                "Aliases whose addresses were omitted from a zone because resolving its aliases took too much work.",
                state.withLock { $0.publisher }?.skippedAliases ?? 0),
        ]
    }

    private func zoneMetrics(_ versions: [OwnerName: ZoneVersion]) -> [MetricFamily] {
        let zones = versions.sorted { $0.key < $1.key }
        func perZone(_ name: String, _ help: String, _ value: (ZoneVersion) -> Int) -> MetricFamily {
            let samples = zones.map { MetricSample(value($0.value), labels: [("zone", $0.key.textWithoutFinalDot)]) }
            return MetricFamily(name, .gauge, help: help, samples: samples)
        }
        return [
            perZone("regdns_transfer_zone_serial", "Last published SOA serial of a zone.") { Int($0.serial.value) },
            perZone("regdns_transfer_zone_records", "Records in the last published version.", \.snapshot.recordCount),
            perZone("regdns_transfer_journal_versions", "Earlier versions that IXFR can start from.", \.journal.count),
            perZone("regdns_transfer_journal_bytes", "Memory used by a zone's IXFR journal, in bytes.", \.journal.size),
        ]
    }

    private var notifyMetrics: [MetricFamily] {
        var totals: [String: [Notifier.Outcome: Int]] = [:]
        for (secondary, outcomes) in notifier.counts {
            totals[secondary.description, default: [:]].merge(outcomes, uniquingKeysWith: +)
        }
        var samples: [MetricSample] = []
        for (secondary, outcomes) in totals.sorted(by: { $0.key < $1.key }) {
            samples += Notifier.Outcome.allCases.map {
                MetricSample(outcomes[$0] ?? 0, labels: [("secondary", secondary), ("outcome", $0.rawValue)])
            }
        }
        return [
            MetricFamily(
                "regdns_notify_messages_total", .counter, help: "NOTIFY messages, by secondary and outcome.",
                samples: samples),
            .gauge(
                "regdns_notify_pending", "NOTIFY messages and SOA probes due or in flight.", notifier.pendingCount),
        ]
    }
}

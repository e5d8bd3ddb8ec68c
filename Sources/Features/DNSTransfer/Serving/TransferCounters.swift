import Metrics
import Synchronization

/// Why a transfer was not started. The raw values are metric labels.
enum TransferRefusal: String, Error, CaseIterable {
    case notAllowed = "not_allowed"
    case restrictedNamespace = "restricted_namespace"
    case unknownZone = "unknown_zone"
    case notLoaded = "not_loaded"
    case needsTCP = "needs_tcp"
    case malformed
    case busy
}

/// The form of a transfer's response. The raw values are metric labels.
enum TransferKind: String, CaseIterable {
    /// The whole zone, in response to AXFR.
    case axfr
    /// The differences, in response to IXFR.
    case ixfr
    /// The whole zone, in response to IXFR.
    case fallback
    /// Only the SOA, because the client is up to date or must retry over TCP.
    case soa
}

/// The statistics of transfers, and the count that limits how many run concurrently.
final class TransferCounters: Sendable {
    struct Values: MetricSet {
        static let metricPrefix: String = "regdns_"

        @Metric(.gauge("transfers_active", "Zone transfers in progress.")) var active = 0
        var completed: [TransferKind: Int] = [:]
        var refused: [TransferRefusal: Int] = [:]
        @Metric(.counter("transfers_aborted", "Zone transfers that did not finish.")) var aborted = 0
        @Metric(.counter("transfer_records", "Records sent in zone transfers.")) var records = 0
        @Metric(.counter("transfer_bytes", "Bytes sent in zone transfers, without signatures.")) var bytes = 0
        @Metric(
            .counter(
                "transfer_stale_soa_responses",
                "SOA queries answered with the last published serial because too many were waiting, or for too long."))
        var unsynchronizedQueries = 0
    }

    private let state = Mutex(Values())

    var values: Values { state.withLock { $0 } }

    func update(_ body: (inout Values) -> Void) { state.withLock { body(&$0) } }

    /// Counts a transfer as active, unless `limit` are already.
    func begin(limit: Int) -> Bool {
        state.withLock { values in
            guard values.active < limit else { return false }
            values.active += 1
            return true
        }
    }
}

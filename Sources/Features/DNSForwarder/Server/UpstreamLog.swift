import DNSClient
import DNSWire
import Logging

/// Logs when an upstream starts or stops failing, and when queries are dropped.
struct UpstreamLog {
    /// The time between two calls of `update`.
    static let interval = Duration.seconds(1)
    /// An upstream must be down in this many updates in a row, so that a probe can show that only one name failed.
    private static let updatesBeforeWarning = 3
    private static let updatesBetweenDropWarnings = 60

    private let logger: Logger
    /// The number of updates in a row in which each upstream was down.
    private var downCounts: [UpstreamAddress: Int] = [:]
    private var loggedDrops = 0
    private var dropPause = 0

    init(_ logger: Logger) { self.logger = logger }

    /// Returns whether an upstream that was reported as down has recovered.
    mutating func update(_ upstreams: [UpstreamStatistics]) -> Bool {
        var hasRecovered: Bool = false
        var counts: [UpstreamAddress: Int] = [:]
        for upstream in upstreams {
            let before = downCounts[upstream.address, default: 0]
            if let problem = upstream.problem {
                counts[upstream.address] = before + 1
                guard before + 1 == Self.updatesBeforeWarning else { continue }
                logger.warning(
                    "\(problem)",
                    metadata: ["server": "\(upstream.address)", "reason": "\(upstream.lastError?.message ?? "")"])
            } else if upstream.health == .healthy, before >= Self.updatesBeforeWarning {
                logger.notice("upstream \(upstream.address) has recovered", metadata: ["server": "\(upstream.address)"])
                hasRecovered = true
            }
        }
        downCounts = counts
        return hasRecovered
    }

    /// - Parameters:
    ///   - zone: The zone of the query that was dropped last, or the root for the default upstreams.
    ///   - isLimitedByFiles: Whether the open file limit has lowered `limit`.
    mutating func update(dropped: Int, zone: OwnerName, limit: Int, isLimitedByFiles: Bool) {
        dropPause = max(0, dropPause - 1)
        guard dropped > loggedDrops, dropPause == 0 else { return }
        let setting: String = isLimitedByFiles ? "the open file limit (ulimit -Hn)" : "--forward-concurrency"
        logger.warning(
            "too many upstream queries in flight; check the zone's servers, or raise \(setting)",
            metadata: ["zone": "\(zone)", "count": "\(dropped - loggedDrops)", "limit": "\(limit)"])
        (loggedDrops, dropPause) = (dropped, Self.updatesBetweenDropWarnings)
    }
}

extension UpstreamStatistics {
    /// Describes an upstream that is down. `LoopDetector` describes loops.
    var problem: String? {
        var scope: String = ""
        if let zone = downZones.first, !zone.isRoot {
            scope = " for \(zone.textWithoutFinalDot)" + (downZones.count > 1 ? " and \(downZones.count - 1) more" : "")
        }
        return switch health {
        case .unresponsive: "upstream \(address) is not responding\(scope)"
        case .refusing: "upstream \(address) responds with REFUSED\(scope)"
        case .failing: "upstream \(address) fails every query\(scope)"
        case .healthy, .looping: nil
        }
    }
}

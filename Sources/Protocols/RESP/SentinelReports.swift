/// The latest report of each Sentinel, and the master derived from them. It performs no I/O.
///
/// Sentinels can disagree: one that is cut off from the others keeps naming the old master. The report with the highest
/// configuration epoch wins, as it does among the Sentinels themselves.
struct SentinelReports: Sendable {
    typealias Server = RESPConfiguration.Server

    private struct Report {
        var master: Server
        var epoch: Int64
        /// Orders address changes within one epoch; 0 if the address has not changed in this epoch.
        var change = 0
    }

    private let sentinels: [Server]
    private var reports: [Server: Report] = [:]
    /// Why the latest request to a Sentinel failed.
    private var failures: [Server: String] = [:]
    private var changes = 0

    init(sentinels: [Server]) { self.sentinels = sentinels }

    /// The current master. There are several if equally recent reports use different addresses.
    var masters: [Server] {
        let known = sentinels.compactMap { reports[$0] }
        guard let newest = known.max(by: { ($0.epoch, $0.change) < ($1.epoch, $1.change) }) else { return [] }
        return known.filter { ($0.epoch, $0.change) == (newest.epoch, newest.change) }.map(\.master)
    }

    /// Whether enough is known to choose a master: a majority has reported, or every Sentinel has been tried.
    var isConclusive: Bool {
        reports.count * 2 > sentinels.count || sentinels.allSatisfy { reports[$0] != nil || failures[$0] != nil }
    }

    /// The first Sentinel whose latest request failed.
    var firstFailure: (sentinel: Server, reason: String)? {
        sentinels.lazy.compactMap { sentinel in failures[sentinel].map { (sentinel, $0) } }.first
    }

    mutating func record(master: Server, epoch: Int64, from sentinel: Server) {
        failures[sentinel] = nil
        guard let previous = reports[sentinel], previous.epoch == epoch else {
            reports[sentinel] = Report(master: master, epoch: epoch)
            return
        }
        guard previous.master != master else { return }
        changes += 1
        reports[sentinel] = Report(master: master, epoch: epoch, change: changes)
    }

    /// The Sentinel's last report stays valid, so that losing it does not send the client back to an older master.
    mutating func record(failure reason: String, of sentinel: Server) { failures[sentinel] = reason }

    /// Drops the reports that cannot be refreshed. Called when the master they name has failed as well.
    mutating func dropUnreachable() { for sentinel in failures.keys { reports[sentinel] = nil } }
}

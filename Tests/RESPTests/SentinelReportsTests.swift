import Testing

@testable import RESP

/// Which master is chosen when Sentinels disagree or fail.
@Suite struct SentinelReportsTests {
    private let sentinels = (1...3).map { RESPConfiguration.Server(host: "sentinel", port: $0) }
    private let old = RESPConfiguration.Server(host: "old", port: 1)
    private let new = RESPConfiguration.Server(host: "new", port: 1)

    @Test func theHighestEpochWins() {
        var reports = SentinelReports(sentinels: sentinels)
        reports.record(master: old, epoch: 1, from: sentinels[0])
        #expect(!reports.isConclusive)
        reports.record(master: new, epoch: 2, from: sentinels[1])
        reports.record(master: old, epoch: 1, from: sentinels[0])
        #expect(reports.isConclusive && reports.masters == [new])
    }

    @Test func withoutEpochsTheLatestChangeWins() {
        var reports = SentinelReports(sentinels: sentinels)
        for sentinel in sentinels { reports.record(master: old, epoch: 0, from: sentinel) }
        reports.record(master: new, epoch: 0, from: sentinels[2])
        reports.record(master: old, epoch: 0, from: sentinels[0])
        #expect(reports.masters == [new])
    }

    @Test func aLostSentinelCountsUntilItsMasterFails() {
        var reports = SentinelReports(sentinels: sentinels)
        reports.record(master: old, epoch: 1, from: sentinels[0])
        reports.record(master: new, epoch: 2, from: sentinels[1])
        reports.record(failure: "connection refused", of: sentinels[1])
        #expect(reports.masters == [new])
        reports.dropUnreachable()
        #expect(reports.masters == [old] && reports.firstFailure?.sentinel == sentinels[1])
    }
}

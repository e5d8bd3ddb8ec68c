import Testing

@testable import DNSServer
@testable import FeatureAPI

@Suite("DNS latency percentiles")
struct QueryRateTests {
    @Test(
        "Percentiles are interpolated within their bucket",
        arguments: [
            // The buckets end at 10, 25, 50, 100, 250, 500 µs, 1 ms, and so on.
            ([100], 0.5, 0.005), ([100], 0.99, 0.0099), ([0, 10], 0.5, 0.0175), ([50, 50], 0.5, 0.01),
            ([50, 50], 0.75, 0.0175), ([], 0.5, nil), ([0, 0], 0.5, nil),
        ] as [([UInt64], Double, Double?)])
    func share(answers: [UInt64], share: Double, milliseconds: Double?) {
        let all = answers + [UInt64](repeating: 0, count: LatencyCounts.bounds.count + 1 - answers.count)
        let found = LatencyCounts.milliseconds(of: share, among: all)
        #expect((found ?? -1) - (milliseconds ?? -1) < 1e-9 && (milliseconds ?? -1) - (found ?? -1) < 1e-9)
    }

    @Test("Latencies above the last bucket are reported as its upper bound")
    func beyond() {
        let answers = [UInt64](repeating: 0, count: LatencyCounts.bounds.count) + [3]
        #expect(LatencyCounts.milliseconds(of: 0.5, among: answers) == 10_000)
    }
}

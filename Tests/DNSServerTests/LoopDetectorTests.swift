import DNSClient
import DNSWire
import Logging
import Settings
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

@Suite("Forwarding loop detection")
struct LoopDetectorTests {
    /// A detector with one upstream, which sends back the probes for the names in `loopingZone`.
    private final class Fixture {
        private final class Network: Sendable {
            let loopingZone = Mutex<OwnerName?>(.root)
        }

        let detector: LoopDetector
        var upstream: UpstreamStatistics
        var coalesced = 0
        private let network = Network()

        init() throws {
            upstream = UpstreamStatistics(address: try UpstreamAddress(parsing: "192.0.2.1"))
            upstream.isDefault = true
            let probes = LoopProbes()
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            detector = LoopDetector(probes: probes, logger: logger) { [network] question, _ in
                guard let zone = network.loopingZone.withLock({ $0 }), question.name.folded.isSubdomain(of: zone),
                    let name = try? DomainName(question.name.description.uppercased())
                else { return }
                let client = IPAddress(octets: [192, 0, 2, 7])
                let header = [UInt8](repeating: 0, count: 12)
                #expect(!probes.intercept(header + [1, 97, 0, 0, 1, 0, 1], from: client))
                #expect(probes.intercept(header + name.wire + [0, 16, 0, 1], from: client))
            }
        }

        func setLoopingZone(_ zone: OwnerName?) { network.loopingZone.withLock { $0 = zone } }

        func addUnansweredQuery() {
            upstream.queries += 1
            coalesced += 1
        }

        /// Runs `count` checks and returns whether the last one excluded the upstream.
        func isExcluded(afterChecks count: Int) async -> Bool {
            var excluded: Set<UpstreamAddress> = []
            for _ in 0..<count { excluded = await detector.check([upstream], coalesced: coalesced) }
            return !excluded.isEmpty
        }
    }

    @Test("An idle, slow or briefly unresponsive upstream is not probed")
    func noSymptoms() async throws {
        let fixture = try Fixture()
        #expect(await !fixture.isExcluded(afterChecks: 3))
        fixture.addUnansweredQuery()
        #expect(await !fixture.isExcluded(afterChecks: 1))
        fixture.upstream.latencyCount += 1
        #expect(await !fixture.isExcluded(afterChecks: 3))
        fixture.upstream.queries += 3
        fixture.upstream.errors[.timeout] = 3
        #expect(await !fixture.isExcluded(afterChecks: 3))
        #expect(fixture.detector.probeCount == 0)
    }

    @Test("A loop is named, and its upstream is excluded until a later probe does not come back")
    func lifecycle() async throws {
        let fixture = try Fixture()
        fixture.addUnansweredQuery()
        #expect(await fixture.isExcluded(afterChecks: 2))
        let loop = try #require(fixture.detector.loops.first).description
        #expect(loop.contains("upstream 192.0.2.1:53") && loop.contains("from 192.0.2.7"))
        #expect(await fixture.isExcluded(afterChecks: LoopDetector.checksBetweenProbes))
        #expect(fixture.detector.probeCount == 2)
        fixture.setLoopingZone(nil)
        #expect(await fixture.isExcluded(afterChecks: LoopDetector.checksBetweenProbes - 1))
        #expect(await !fixture.isExcluded(afterChecks: 1))
        #expect(fixture.detector.loops.isEmpty)
    }

    @Test("Many timeouts cause one probe, even without coalesced queries")
    func timeouts() async throws {
        let fixture = try Fixture()
        fixture.setLoopingZone(nil)
        fixture.upstream.errors[.timeout] = LoopSymptoms.timeoutThreshold
        #expect(await !fixture.isExcluded(afterChecks: 30))
        #expect(fixture.detector.probeCount == 1)
    }

    @Test("A loop in a forward zone does not exclude a default upstream", arguments: [true, false])
    func zone(isDefault: Bool) async throws {
        let fixture = try Fixture()
        let lan = try OwnerName("lan")
        fixture.upstream.isDefault = isDefault
        fixture.upstream.zones = [lan]
        fixture.setLoopingZone(lan)
        fixture.addUnansweredQuery()
        #expect(await fixture.isExcluded(afterChecks: 2) == !isDefault)
        #expect(fixture.detector.loops.map(\.route.zone) == [lan])
    }

    @Test("A loop is forgotten when its upstream is removed")
    func removal() async throws {
        let fixture = try Fixture()
        fixture.addUnansweredQuery()
        #expect(await fixture.isExcluded(afterChecks: 2))
        #expect(await fixture.detector.check([], coalesced: 1).isEmpty)
        #expect(fixture.detector.loops.isEmpty)
    }
}

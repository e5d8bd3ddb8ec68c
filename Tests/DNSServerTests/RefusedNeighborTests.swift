import DNSWire
import Testing

@testable import DNSForwarder

struct RefusedNeighborTests {
    private let neighbors = RefusedNeighbors()
    private let start = ContinuousClock.now

    /// Refuses the clients 10.0.N.1, of which the first 200 are on connected networks, and counts the new warnings.
    private func refuse(_ numbers: Range<UInt32>, after time: Duration = .zero) -> Int {
        for number in numbers { neighbors.record(IPAddress(ipv4: 0x0A00_0001 | number << 8)) }
        let networks = (0..<200).compactMap { IPNetwork.parse("10.0.\($0).0/24") }
        return neighbors.update(allowed: [], now: start + time) { networks }.count
    }

    @Test func aNetworkIsLoggedOnceAndReportedWhileItsClientsAreRefused() {
        #expect(refuse(199..<210) == 1)
        #expect(refuse(199..<210, after: .seconds(1)) == 0)
        #expect(refuse(0..<0, after: RefusedNeighbors.retention) == 0 && neighbors.warnings.count == 1)
        #expect(refuse(0..<0, after: RefusedNeighbors.retention + .seconds(1)) == 0 && neighbors.warnings.isEmpty)
    }

    @Test func limitsClientsAndNetworks() {
        for number in 0..<UInt32(64) { neighbors.record(IPAddress(ipv4: 0xC000_0200 | number)) }
        #expect(refuse(0..<1) == 0)
        #expect(refuse(0..<40) == 40 && refuse(40..<80) == 24)
    }
}

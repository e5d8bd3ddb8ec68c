import RegistryStore
import Testing

@testable import DNSServer

/// The ranking rules, without a view.
struct InstanceSelectionTests {
    private typealias Candidate = InstanceSelection.Candidate

    private static func instance(
        _ locality: String, _ condition: InstanceCondition = .healthy, priority: Int = 10, hasWeight: Bool = true,
        family: InstanceSelection.Family = .ipv4
    ) -> Candidate {
        Candidate(
            priority: priority, condition: condition, locality: Locality(locality), family: family, hasWeight: hasWeight
        )
    }

    /// Returns the indexes of the instances that a client in eu/a gets.
    private func selected(
        _ candidates: [Candidate], failover: Bool = false, minLocal: Int? = nil, family: InstanceSelection.Family? = nil
    ) -> [Int] {
        var policy = RoutingPolicy()
        (policy.prefersLocal, policy.failover, policy.minLocalPercent) = (true, failover, minLocal)
        let selection = InstanceSelection(candidates, policy: policy).limited(to: family)
        let area = selection.area(for: Locality("eu/a"))
        return candidates.indices.filter { selection.tier(of: candidates[$0], in: area) == .selected }
    }

    @Test(arguments: [InstanceCondition.preserved, .failing])
    func onlyHealthyInstancesMakeAZoneOrPriorityEligible(other: InstanceCondition) {
        #expect(selected([Self.instance("eu/a", other), Self.instance("eu/b"), Self.instance("us/c")]) == [0, 1])
        #expect(selected([Self.instance("eu/a", other), Self.instance("eu/a"), Self.instance("eu/b")]) == [0, 1])
        #expect(selected([Self.instance("eu/a", other), Self.instance("us/c", priority: 20)], failover: true) == [1])
    }

    @Test func withoutAHealthyInstanceTheBestConditionDecides() {
        let failing = [Self.instance("eu/a", .failing), Self.instance("eu/b", .failing)]
        #expect(selected(failing, failover: true) == [0])
        #expect(selected(failing + [Self.instance("us/c", .preserved, priority: 20)], failover: true) == [2])
    }

    @Test func aWeightOfZeroMakesAZoneEligibleOnlyWithoutAWeightedPeer() {
        let canary = Self.instance("eu/a", hasWeight: false)
        #expect(selected([canary, Self.instance("us/c")]) == [0, 1])
        #expect(selected([canary, Self.instance("us/c", hasWeight: false)]) == [0])
        #expect(selected([canary, Self.instance("us/c", .failing)]) == [0])
        #expect(selected([canary, Self.instance("us/c", priority: 20)], failover: true) == [0])
        #expect(selected([canary, Self.instance("us/c", family: .ipv6)], family: .ipv4) == [0])
        // Nor does it count as a missing instance.
        #expect(selected([canary, Self.instance("eu/a"), Self.instance("eu/b")], minLocal: 100) == [0, 1])
    }

    @Test(arguments: 1...9)
    func instancesWithoutALocalityCountTowardEveryZone(labelled: Int) {
        let all = (0..<10).map { Self.instance($0 < labelled ? "eu/a" : "") }
        #expect(selected(all, minLocal: 50).count == (labelled < 5 ? 10 : labelled))
        #expect(selected(all).count == labelled)
    }

    @Test(
        arguments: [
            ([.healthy], [.healthy], nil), ([.healthy, .preserved], [.healthy], nil),
            ([.healthy, .failing], [.absent, .healthy], 1), ([.healthy, .failing], [.preserved], nil),
            ([.preserved], [.preserved, .healthy, .healthy], 1), ([.preserved], [.preserved], nil),
            ([.failing], [.absent, .preserved], 1), ([.failing], [.absent], nil), ([], [.preserved], 0),
            ([], [.absent], nil), ([], [], nil),
        ] as [(Set<InstanceCondition>, [InstanceCondition], Int?)])
    func choosesASite(local: Set<InstanceCondition>, peers: [InstanceCondition], expected: Int?) {
        #expect(InstanceSelection.site(local: local, peers: peers) == expected)
    }
}

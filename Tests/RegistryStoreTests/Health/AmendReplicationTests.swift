import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Amendments and expiries in a cluster. The client uses node `a`, and node `b` runs the checks.
struct AmendReplicationTests {
    private static let lease = LeaseRequest.own(milliseconds: 9_000)
    private let pair: SyncPair

    init() throws { pair = try SyncPair() }

    private func register(lease: LeaseRequest = Self.lease) throws {
        pair.tick()
        try pair.a.register(.checked(), lease: lease)
        try pair.converge()
    }

    @Test(
        "A client's write or delete during a partition beats later amendments and expiries", arguments: [false, true],
        [false, true])
    func clientWins(deletes: Bool, expires: Bool) throws {
        try register(lease: .permanent)
        pair.tick()
        if deletes { try pair.a.delete(pair.a.instance.key) } else { try pair.a.register(.checked(port: 81)) }
        for state in [HealthState.passing, .critical, .passing] {
            pair.tick()
            try pair.b.report(state)
        }
        if expires { try pair.b.registry.apply([.expire(pair.b.instance)]) }
        try pair.converge()
        #expect(pair.b.entry(id: "i")?.registration?.port == (deletes ? nil : 81))
    }

    @Test("A repeated registration beats an expiry", arguments: [LeaseRequest.permanent, Self.lease])
    func repeatBeatsExpiry(lease: LeaseRequest) throws {
        for _ in 0..<2 { try register(lease: lease) }
        try pair.b.registry.apply([.expire(pair.b.instance)])
        try register(lease: lease)
        #expect(pair.b.entry(id: "i") != nil)
    }

    @Test("Periodic registrations do not revert an amendment, and still beat an earlier delete")
    func periodicRegistrations() throws {
        for _ in 0..<3 { try register() }
        try pair.b.report(.passing)
        try register()
        #expect(try pair.a.instance.isAnswered && pair.b.instance.isAnswered)
        pair.tick()
        try pair.b.delete(pair.b.instance.key)
        try register()
        #expect(try pair.b.instance.isAnswered)
    }

    @Test("A peer's amendments do not restart the lease or change the registration time")
    func leaseUntouched() throws {
        try register()
        let registeredAt = try pair.a.instance.registeredAt
        // The second pair of amendments cancels out.
        for states in [[HealthState.passing], [.critical, .passing]] {
            pair.clock.advance(milliseconds: 3_000)
            for state in states { try pair.b.report(state) }
            try pair.converge()
        }
        let entry = try pair.a.instance
        #expect(entry.isAnswered && entry.registeredAt == registeredAt)
        #expect(pair.a.registry.leaseInfo(of: entry)?.remainingMilliseconds == 3_000)
    }

    @Test("An amendment that crosses the lease's expiry does not bring the instance back")
    func crossesExpiry() throws {
        try register()
        pair.clock.advance(milliseconds: 10_000)
        #expect(pair.a.registry.expireDue() != nil)
        try pair.b.report(.critical)
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(pair.a.entry(id: "i") == nil)
        try pair.converge()
        #expect(pair.b.entry(id: "i") == nil)
    }

    @Test("Amendments do not take a lease from the node that has received its heartbeats since")
    func crossesTakeover() throws {
        try register()
        pair.clock.advance(milliseconds: 8_000)
        try pair.b.registry.renew(namespace: .default, id: "i")
        for state in [HealthState.critical, .passing] { try pair.a.report(state) }
        try pair.converge()
        let entry = try pair.a.instance
        #expect(entry.isAnswered && pair.a.registry.leaseInfo(of: entry)?.ownerNode == "b")
    }
}

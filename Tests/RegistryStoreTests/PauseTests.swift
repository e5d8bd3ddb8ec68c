import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Leases after a process pause.
struct PauseTests {
    @Test("A pause is reported once, and only above the threshold")
    func watch() {
        var watch = PauseMonitor(minPause: 1_000)
        let looks = [0, 50, 1_050, 1_051, 3_000, 3_050].map { watch.check(now: $0) }
        #expect(looks == [nil, nil, nil, nil, 1_949, nil])
    }

    @Test(
        "Both kinds of lease restart with their full duration after a pause",
        arguments: [LeaseRequest.own(milliseconds: 30_000), .shared(LeaseID(7))])
    func extended(lease: LeaseRequest) throws {
        let fixture = try Fixture()
        _ = try fixture.registry.grantLease(id: LeaseID(7), milliseconds: 30_000)
        try fixture.put(fixture.key("a"), #"{"host":"10.0.0.1"}"#, lease: lease)
        fixture.clock.advance(milliseconds: 90_000)
        #expect(fixture.registry.extendLeases(afterPause: 90_000))
        #expect(fixture.registry.expireDue() == nil)
        fixture.clock.advance(milliseconds: 29_999)
        #expect(fixture.registry.expireDue() == nil)
        fixture.clock.advance(milliseconds: 1)
        #expect(fixture.registry.expireDue()?.changes.count == 1)
    }

    @Test("Expiry at a given time ignores leases that ran out after it")
    func moment() throws {
        let fixture = try Fixture()
        try fixture.put(fixture.key("a"), "1", lease: .own(milliseconds: 1_000))
        let before = fixture.clock.registryClock.now
        fixture.clock.advance(milliseconds: 5_000)
        #expect(fixture.registry.expireDue(at: before) == nil)
        #expect(fixture.registry.expireDue() != nil)
    }
}

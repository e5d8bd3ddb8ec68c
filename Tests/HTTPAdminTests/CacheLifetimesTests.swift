import HTTPServer
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HTTPAdmin

struct CacheLifetimesTests {
    private let fixture: APIFixture
    private let caches: CacheLifetimes

    init() throws {
        fixture = try APIFixture()
        caches = CacheLifetimes(defaultTTL: 3_600, clock: fixture.clock.registryClock, limit: 4)
        fixture.registry.addRecorder(caches)
    }

    private func register(_ number: Int, ttls: Int...) async throws {
        for ttl in ttls {
            _ = try await fixture.register(
                "web", "10.0.0.\(number):80", #","instance_id":"\#(number)","lease":"never","ttl_answer":\#(ttl)"#)
        }
    }

    private func wait(_ number: Int) throws -> Int64 {
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "\(number)"))
        return caches.seconds(of: entry, leaseMilliseconds: nil, drainedAt: .max)
    }

    @Test func anEarlierTTLCountsUntilItHasRunOut() async throws {
        try await register(1, ttls: 300, 60, 5)
        try await register(2, ttls: 5)
        #expect(try [wait(1), wait(2)] == [300, 5])
        fixture.clock.advance(milliseconds: 200_000)
        #expect(try wait(1) == 100)
        fixture.clock.advance(milliseconds: 200_000)
        #expect(try wait(1) == 5)
    }

    @Test func theWaitEndsASecondAfterTheTTL() async throws {
        try await register(1, ttls: 5)
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "1"))
        let drainedAt = fixture.clock.registryClock.unixMilliseconds()
        let waits = [0, 5_000, 999, 1].map { (step: Int64) in
            fixture.clock.advance(milliseconds: step)
            return caches.seconds(of: entry, leaseMilliseconds: nil, drainedAt: drainedAt)
        }
        #expect(waits == [5, 1, 1, 0])
    }

    @Test func aFullTableNeverShortensTheWaitForALoweredTTL() async throws {
        for number in 1...3 { try await register(number, ttls: 100 * number, 5) }
        #expect(try [wait(1), wait(3)] == [300, 300])
        fixture.clock.advance(milliseconds: 300_000)
        try await register(4, ttls: 50, 5)
        #expect(try [wait(3), wait(4)] == [5, 50])
    }
}

import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

@Suite("Rate limiter")
struct PrefixRateLimiterTests {
    private let limiter = PrefixRateLimiter(setCount: 1, key: .shared)

    /// Returns how many of `count` simultaneous events are admitted.
    private func admitted(_ count: Int, from client: String = "192.0.2.1", rate: Int = 10, at now: Int64) throws -> Int
    {
        let client = try IPAddress(parsing: client)
        return (0..<count).count { _ in limiter.admit(client, rate: rate, now: now) }
    }

    @Test(
        "A burst of one second is admitted, and then the rate",
        // The second start is just before the entries' times wrap around.
        arguments: [0, (1 << 48) / 62_500 - 50, 1 << 50] as [Int64])
    func burstAndRate(start: Int64) throws {
        #expect(try admitted(100, at: start) == 10)
        #expect(try admitted(100, at: start + 99) == 0)
        #expect(try admitted(100, at: start + 100) == 1)
        #expect(try admitted(100, at: start + 600) == 5)
        #expect(try admitted(100, at: start + 3_600_000) == 10)
    }

    @Test("A thread whose time is slightly behind does not reset the limit")
    func earlierTime() throws {
        #expect(try admitted(100, at: 5_000) == 10)
        #expect(try admitted(100, at: 4_900) == 0)
    }

    @Test(
        "Clients share a limit within a /24 or a /56",
        arguments: [
            ("192.0.2.1", "192.0.2.255", true), ("192.0.2.1", "192.0.3.1", false),
            ("2001:db8:0:100::1", "2001:db8:0:1ff::2", true), ("2001:db8:0:100::1", "2001:db8:0:200::1", false),
            ("192.0.2.1", "::ffff:192.0.2.9", true),
        ])
    func prefixes(first: String, second: String, isShared: Bool) throws {
        #expect(try admitted(10, from: first, at: 0) == 10)
        #expect(try admitted(10, from: second, at: 0) == (isShared ? 0 : 10))
    }

    @Test("Many other networks neither displace a limited one nor inherit its limit")
    func fullTable() throws {
        #expect(try admitted(100, at: 0) == 10)
        for number in 0..<200 { #expect(try admitted(1, from: "198.18.\(number).1", at: 0) == 1) }
        #expect(try admitted(100, at: 0) == 0)
        #expect(limiter.evictionCount == 197)
    }

    @Test("Concurrent threads share one limit")
    func threads() async throws {
        let total = try await withThrowingTaskGroup(of: Int.self) { group in
            for _ in 0..<4 { group.addTask { try admitted(2_000, rate: 5_000, at: 0) } }
            return try await group.reduce(0, +)
        }
        #expect(total == 5_000)
    }
}

import DNSWire
import EtcdAPI
import RegdnsTestKit
import RegistryService
import RegistryStore
import Testing

@testable import regdns

/// Tests lease expiry on a standalone node after the process was paused.
struct ExpiryLoopTests {
    private static func instance(_ number: Int) -> Intent {
        .put(
            namespace: .default, key: Array("/skydns/local/skydns/web/\(number)".utf8),
            value: .bytes(Array(#"{"host":"10.0.0.1"}"#.utf8)), lease: .own(milliseconds: 30_000))
    }

    @Test("After a pause, leases get one more full period and then all expire within a few steps")
    func pauseExtendsLeases() throws {
        let clock = VirtualClock()
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "a", origin: 1,
            clock: clock.registryClock)
        let loop = ExpiryLoop(
            registry: registry,
            others: [EtcdTenants(EtcdHTTPHandler(keyspace: Keyspace(registry: registry, clock: clock.registryClock)))],
            clock: clock.registryClock)
        try registry.apply((0..<5000).map { Self.instance($0) })
        var watch = PauseMonitor()
        func step(after milliseconds: Int) -> Bool {
            clock.advance(milliseconds: Int64(milliseconds))
            return loop.step(&watch)
        }
        _ = step(after: 0)
        let pauses = [90_000] + Array(repeating: 100, count: 299)
        for pause in pauses { _ = step(after: pause) }
        #expect(registry.counts().entries == 5000)
        let areLast = (0..<3).map { _ in step(after: 100) }
        #expect(areLast == [false, false, true])
        #expect(registry.counts().entries == 0)
    }
}

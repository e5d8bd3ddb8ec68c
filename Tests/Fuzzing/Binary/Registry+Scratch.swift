import DNSWire

@testable import RegistryStore

extension Registry {
    /// Returns an empty registry whose clock does not advance.
    static func scratch() throws -> Registry {
        Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "fuzz", origin: 1,
            clock: RegistryClock(monotonicMilliseconds: { 1_000 }, unixMilliseconds: { 1_700_000_000_000 }))
    }

    /// Throws a finding if the store's indexes and counters disagree.
    func checkInvariants() throws {
        if let problem = locked({ $0.core.checkInvariants() }) { throw Finding(problem) }
    }
}

import Cryptography
import DNSWire

/// All configured keys, by zone.
struct KeyRing: Sendable {
    var keys: [OwnerName: [KeyPair]] = [:]

    /// Returns the roles of each zone's keys at a time in seconds since 1970, in the canonical order of the zones.
    func zones(at now: Int64) -> [ZoneKeys] {
        keys.sorted { $0.key < $1.key }.map { ZoneKeys(zone: $0.key, keys: $0.value, at: now) }
    }

    /// Returns the period around `now` in which no key's role changes.
    func stablePeriod(around now: Int64) -> Range<Int64> {
        let times = keys.values.joined().flatMap(\.timing.times.values)
        return (times.filter { $0 <= now }.max() ?? .min)..<(times.filter { $0 > now }.min() ?? .max)
    }

    /// Warnings about keys that work but should be replaced.
    var warnings: [String] {
        keys.values.joined().filter { $0.dnskey.algorithm.rsaHash == .sha1 }.map {
            "\($0.basename) uses \($0.dnskey.algorithm.mnemonic), which many validators treat as unsigned; replace it "
                + "with a key from 'regdns keygen dnssec'"
        }.sorted()
    }
}

import Basics
import DNSServer
import DNSWire
package import Settings
import SignedResponses

/// The values of `DNSSECSettings`, and the zones that keys may belong to.
package struct DNSSECConfiguration: Sendable {
    /// Each key adds to the size of the DNSKEY response, and most add a signature to it.
    static let maxKeysPerZone = 8

    let paths: [String]
    let denialMode: DenialMode
    /// Whether the keys are named in the shared settings of the external store.
    let isFromStore: Bool
    /// The flag or variable that names the keys, for error messages.
    private let location: String
    let domains: [OwnerName]
    private let values: SettingValues
    /// Returns the apexes of the zone files that some settings name.
    let zoneFileApexes: @Sendable (SettingValues) -> Set<OwnerName>

    init(
        _ values: SettingValues, domains: [OwnerName],
        zoneFileApexes: @escaping @Sendable (SettingValues) -> Set<OwnerName>
    ) {
        paths = values.list(DNSSECSettings.key)
        denialMode = values.withSkyDNSDenialDefault().value(DNSSECSettings.denial).flatMap(DenialMode.init) ?? .compact
        isFromStore = values.hasStoredDNSSECKey
        location = values.location(of: DNSSECSettings.key.spec.name)
        self.domains = domains
        self.values = values
        self.zoneFileApexes = zoneFileApexes
    }

    /// Warnings about settings that have no effect.
    package static func warnings(_ values: SettingValues) -> [String] {
        let denial = DNSSECSettings.denial.spec.name
        guard values.list(DNSSECSettings.key).isEmpty, values.value(DNSSECSettings.denial) == "nsec3" else { return [] }
        return ["\(values.location(of: denial)) has no effect without --dnssec-key"]
    }

    /// Reads the keys as the server does, and returns warnings about them.
    package func checkFiles() throws(UserError) -> [String] {
        let keys = try readKeys()
        return keys.warnings + keys.zones(at: SystemTime.unixMilliseconds() / 1_000).flatMap(\.problems)
    }

    /// Reads and validates all keys. A key that is named twice, as by a shell pattern that matches both of its files,
    /// counts once.
    func readKeys() throws(UserError) -> KeyRing {
        var ring = KeyRing()
        var served = Set(domains)
        for path in paths {
            let key = try KeyPair.read(path, location: location)
            // Reading zone files is slow, so it happens only for a key that needs it.
            if !served.contains(key.dnskey.zone) { served.formUnion(zoneFileApexes(values)) }
            try checkZone(of: key, served: served)
            let others = ring.keys[key.dnskey.zone] ?? []
            if let same = others.first(where: { $0.dnskey == key.dnskey }) {
                guard same.timing != key.timing else { continue }
                throw UserError(
                    what: "\(location) \(path)", why: "is the same key as \(same.basename), with different times",
                    remedy: "remove one of them")
            }
            guard others.count < Self.maxKeysPerZone else {
                throw UserError(
                    what: location, why: "\(key.dnskey.zone) has more than \(Self.maxKeysPerZone) keys",
                    remedy: "remove the keys that are no longer in use")
            }
            ring.keys[key.dnskey.zone] = others + [key]
        }
        return ring
    }

    private func checkZone(of key: KeyPair, served: Set<OwnerName>) throws(UserError) {
        let (zone, file) = (key.dnskey.zone, key.basename + KeyPair.publicSuffix)
        guard served.contains(zone) else {
            let names = served.sorted().map(\.textWithoutFinalDot)
            let shown = names.prefix(5) + (names.count > 5 ? ["\(names.count - 5) more"] : [])
            throw UserError(
                what: file,
                why: "is a key for \(zone.textWithoutFinalDot), expected a zone that regdns serves "
                    + "(\(shown.joined(separator: ", ")))",
                remedy: "add the zone with --domain or --zone, or create a key with 'regdns keygen dnssec ZONE'")
        }
        guard denialMode == .compact || zone.wire.count <= HashedDenial.maxZoneBytes else {
            throw UserError(
                what: file,
                why: "the zone name has \(zone.wire.count) bytes, and NSEC3 allows \(HashedDenial.maxZoneBytes)",
                remedy: "use --dnssec-denial compact")
        }
    }
}

package import Settings

/// The settings of online DNSSEC signing.
package enum DNSSECSettings {
    package static let key = Setting(
        "dnssec-key", "BASENAME", .path, list: true, reloadable: true,
        variables: [DropInVariable("SKYDNS_DNSSEC") { basename(fromSkyDNS: $0) }],
        help: "Sign a zone with this key pair (BASENAME.key and BASENAME.private), from 'regdns keygen dnssec' or "
            + "dnssec-keygen. The key's owner name selects the zone.")
    package static let denial = Setting(
        "dnssec-denial", "compact|nsec3", .oneOf("compact", "nsec3"), default: "compact", reloadable: true,
        help: "DNSSEC proof of nonexistence: compact (RFC 9824), or nsec3, the default if SkyDNS's configuration "
            + "names the key.")

    /// The settings in help order.
    package static let all = [key.spec, denial.spec]

    /// Converts SkyDNS's `dnssec` value, in which a space stands for the `+` that form encoding has replaced.
    package static func basename(fromSkyDNS value: String) -> String { String(value.map { $0 == " " ? "+" : $0 }) }
}

extension SettingValues {
    /// Returns a copy in which `--dnssec-denial` defaults to `nsec3` if SkyDNS's variable or stored configuration
    /// names the key.
    package func withSkyDNSDenialDefault() -> SettingValues {
        let denial = DNSSECSettings.denial.spec.name
        guard let key = entry(DNSSECSettings.key.spec.name), entry(denial)?.origin == .byDefault,
            hasStoredDNSSECKey || isFromDropInVariable(DNSSECSettings.key.spec)
        else { return self }
        var values = self
        values.replace(denial, by: Entry(text: "nsec3", origin: key.origin))
        return values
    }

    var hasStoredDNSSECKey: Bool {
        if case .store? = entry(DNSSECSettings.key.spec.name)?.origin { true } else { false }
    }
}

import DNSWire
import RegistryStore
import ServerRuntime
import Settings

extension DNSConfiguration {
    /// The settings that decide which names exist, and which instances are near a client.
    var sharedSettings: [SharedSetting] {
        [
            SharedSetting(DNSSettings.domain.spec, .texts(Set(Self.texts(of: tenants.defaultTenant)))),
            SharedSetting(DNSSettings.namespaceDomain.spec, .texts(Set(tenants.additional.flatMap(Self.texts)))),
            SharedSetting(DNSSettings.pathPrefix.spec, .texts([String(decoding: layout.prefixBytes, as: UTF8.self)])),
            SharedSetting(LocalitySettings.network.spec, .texts(localities.rangeTexts)),
        ]
    }

    /// The first domain determines the keys of the instances. The order of the others does not matter.
    private static func texts(of tenant: Tenant) -> [String] {
        tenant.domains.enumerated().map { index, domain in
            "\(index == 0 ? "first" : "other") \(domain.textWithoutFinalDot.lowercased()) \(tenant.namespace.tenant)"
        }
    }
}

extension LocalityMap {
    /// Each address at which the locality changes, so that lists which locate all addresses alike are equal.
    fileprivate var rangeTexts: Set<String> {
        Set(
            table.boundaries.map { start, number in
                number == 0 ? "\(start)" : "\(start) \(clientLocalities[number]?.description ?? "")"
            })
    }
}

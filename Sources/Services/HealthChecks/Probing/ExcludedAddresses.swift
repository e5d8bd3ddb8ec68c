import RegistryStore

/// The addresses that no check may probe, whatever the configuration: link-local and multicast addresses, and those of
/// cloud metadata services, which hand out credentials.
enum ExcludedAddresses {
    private static let ipv4Metadata: [UInt32] = [
        0x6464_64c8,  // 100.100.100.200, Alibaba Cloud
        0xa83f_8110,  // 168.63.129.16, Azure
        0xc000_00c0,  // 192.0.0.192, Oracle Cloud
    ]

    /// The /64 prefixes of IPv6 metadata services.
    private static let ipv6Metadata: [UInt64] = [
        0xfd00_0ec2_0000_0000,  // fd00:ec2::254 and fd00:ec2::23, AWS
        0xfd20_00ce_0000_0000,  // fd20:ce::254, Google Cloud
        0xfd00_a9fe_a9fe_0000,  // fd00:a9fe:a9fe::1, Akamai
    ]

    /// IPv6 metadata addresses in prefixes that private networks also use.
    private static let ipv6MetadataHosts: [ServiceHost] = [
        .ipv6(0xfd00_00c1_0000_0000, 0xa9fe_a9fe),  // fd00:c1::a9fe:a9fe, Oracle Cloud
        .ipv6(0xfd00_0042_0000_0000, 0x42),  // fd00:42::42, Scaleway
    ]

    static func contains(_ host: ServiceHost) -> Bool {
        switch host.canonical {
        case .ipv4(let address):
            return contains(ipv4: address)
        case .ipv6(let high, let low):
            // fe80::/10 is link-local, and ff00::/8 is multicast.
            if high >> 54 == 0x3fa || high >> 56 == 0xff { return true }
            if ipv6Metadata.contains(high) || ipv6MetadataHosts.contains(host) { return true }
            // A translator that runs on this machine would also forward to its loopback interface.
            return embeddedIPv4(high, low).contains { contains(ipv4: $0) || $0 >> 24 == 127 }
        case .name, .none:
            return false
        }
    }

    private static func contains(ipv4 address: UInt32) -> Bool {
        // 169.254.0.0/16 is link-local, and 224.0.0.0/4 is multicast.
        address >> 16 == 0xa9fe || address >> 28 == 0xe || address == .max || ipv4Metadata.contains(address)
    }

    /// Returns the IPv4 addresses that a translator or tunnel may derive from an IPv6 address.
    private static func embeddedIPv4(_ high: UInt64, _ low: UInt64) -> [UInt32] {
        let last = UInt32(truncatingIfNeeded: low)
        // IPv4-compatible (RFC 4291 §2.5.5.1) and IPv4-translated (RFC 2765 §2.1).
        if high == 0, low >> 32 == 0 || low >> 32 == 0xffff_0000 { return [last] }
        // NAT64's well-known prefix, 64:ff9b::/96 (RFC 6052 §2.1).
        if high == 0x0064_ff9b_0000_0000 { return [last] }
        // NAT64's local-use prefix, 64:ff9b:1::/48 (RFC 8215), with a length of 96, 48, 56 or 64 (RFC 6052 §2.2).
        if high >> 16 == 0x0064_ff9b_0001 {
            // Bits 64 to 71 are reserved, and the embedded address continues after them.
            let bits = UInt128(high) << 56 | UInt128(low & 0x00ff_ffff_ffff_ffff)
            let shifts: [Int] = [40, 32, 24]
            return [last] + shifts.filter { bits & (1 << $0 - 1) == 0 }.map { UInt32(truncatingIfNeeded: bits >> $0) }
        }
        // 6to4, 2002::/16 (RFC 3056 §2).
        if high >> 48 == 0x2002 { return [UInt32(truncatingIfNeeded: high >> 16)] }
        // Teredo, 2001::/32 (RFC 4380 §4).
        if high >> 32 == 0x2001_0000 { return [~last] }
        return []
    }
}

package import DNSWire

/// The names that prove that a lookup reaches regdns: `_regdns-probe-ANYTHING` directly below a registry domain.
///
/// They resolve while the registry is empty, and a random one is in no cache. The leading underscore already takes a
/// query off the server's fast path for missing names, so other queries do not pay for them.
package enum ProbeName {
    /// The address of every probe name. It is private, so that rebinding protection treats it like a service.
    package static let address: String = "10.253.53.153"
    private static let prefix: String = "_regdns-probe-"

    /// Returns nil if the domain is too long for another label.
    package static func random(in domain: OwnerName) -> OwnerName? {
        try? domain.prepending(label: (prefix + String(UInt64.random(in: .min ... .max), radix: 36)).utf8)
    }

    /// Whether a lowercased name that ends in `apex` is one of its probe names. Both are in wire format.
    package static func matches(_ name: [UInt8], apex: [UInt8]) -> Bool {
        guard let length = name.first.map(Int.init), name.count == 1 + length + apex.count else { return false }
        return name.dropFirst().prefix(length).starts(with: prefix.utf8)
    }
}

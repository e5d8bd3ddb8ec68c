import DNSWire
package import NIOCore

/// A special-use name or reverse name that must not be forwarded to arbitrary servers.
package enum SpecialName: Sendable {
    /// The name does not exist in the DNS and gets NXDOMAIN.
    case missing
    /// The name gets NODATA without being forwarded.
    case empty
    /// The name is site-local and is forwarded only to servers with private addresses.
    case siteLocal

    private static let domains: [(name: [UInt8], meaning: SpecialName)] = [
        // RFC 7686 §2, RFC 9476 §2, RFC 6761 §6.4.
        (Array("\u{05}onion\u{00}".utf8), .missing), (Array("\u{03}alt\u{00}".utf8), .missing),
        (Array("\u{07}invalid\u{00}".utf8), .missing),
        // Discovery of encrypted resolvers (RFC 9462). The upstream's certificate would not be valid for this server.
        (Array("\u{08}resolver\u{04}arpa\u{00}".utf8), .empty),
        // RFC 8375 §4.
        (Array("\u{04}home\u{04}arpa\u{00}".utf8), .siteLocal),
    ]

    /// The top-level domains of all special names. Checking them first rules out most names without allocating.
    private static let topLevelLabels = ["onion", "alt", "invalid", "arpa"].map { Array($0.utf8)[...] }

    /// Returns nil for ordinary names.
    init?(_ key: QuestionKey) {
        guard Self.topLevelLabels.contains(key.topLevelLabel) else { return nil }
        self.init(Question(name: DomainName(key.ownerName), type: key.type))
    }

    /// Returns nil for ordinary names.
    init?(_ question: Question) {
        var name = question.name.folded.wire
        // DS records belong to the parent (RFC 4035 §3.1.4.1). Validating resolvers need them to prove that a name is
        // unsigned.
        if question.type == .ds { name = TreeName.parent(of: name) ?? name }
        if let domain = Self.domains.first(where: { TreeName.isSubdomain(name, of: $0.name) }) {
            self = domain.meaning
            return
        }
        guard let network = ReverseName.network(name) else { return nil }
        if IPNetwork.hostLocal.contains(where: { $0.contains(network) }) {
            self = Localhost.reverseNames.contains { TreeName.isSubdomain($0, of: name) } ? .empty : .missing
        } else if IPNetwork.privateUse.contains(where: { $0.contains(network) }) {
            self = .siteLocal
        } else {
            return nil
        }
    }
}

extension IPNetwork {
    /// Networks whose reverse names are meaningful only on this host (RFC 6303 §4).
    fileprivate static let hostLocal: [IPNetwork] = ["127.0.0.0/8", "0.0.0.0/8", "255.255.255.255", "::1/127"]
        .compactMap(parse)
}

extension SocketAddress {
    /// Whether the address is loopback, private or link-local.
    package var isPrivateUse: Bool {
        let address = IPAddress(self)
        return IPNetwork.privateUse.contains { $0.contains(address) }
    }
}

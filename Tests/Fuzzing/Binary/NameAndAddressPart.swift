import DNSWire
import Glibc

/// A domain name as text or in wire format, an IP address, or a network. Addresses are compared with `inet_pton`.
struct NameAndAddressPart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        let label = String(repeating: "x", count: 63)
        let texts = [
            ".", "WwW.Example.test.", #"a\.b.\065\@.test"#, [label, label, label, "y"].joined(separator: "."),
            "\u{3}www\u{4}test\0", "192.0.2.1", "10.0.0.0/8", "2001:db8::/32", "::ffff:192.0.2.1", "1:2:3:4:5:6:7:8",
        ]
        return texts.map { Array($0.utf8) }
    }

    func run(_ input: [UInt8]) throws {
        let text = String(decoding: input, as: UTF8.self)
        try checkName(Result { () throws(WireError) in try DomainName(wire: input) }, try? OwnerName(wire: input))
        try checkName(Result { () throws(WireError) in try DomainName(text) }, try? OwnerName(text))
        if !input.contains(0) { try checkAddress(text) }
        guard let network = IPNetwork.parse(text) else { return }
        try checkEqual(IPNetwork.parse(network.description), network, "network")
        let host = IPNetwork(octets: network.octets, prefixLength: 8 * network.octets.count)
        try check(host.map(network.contains) == true, "\(network) does not contain its own address")
    }

    private func checkName(_ result: Result<DomainName, WireError>, _ folded: OwnerName?) throws {
        guard case .success(let name) = result, let folded else {
            if case .failure(let error) = result { return try check(folded == nil, "accepted a name with \(error)") }
            throw Finding("only one of the name types accepts the input")
        }
        try checkEqual(name.folded, folded, "lowercase name")
        try checkEqual(try DomainName(name.description), name, "name from text")
        try checkEqual(try DomainName(wire: name.wire), name, "name from wire format")
        try checkEqual(try OwnerName(folded.textWithoutFinalDot), folded, "name without the final dot")
        try checkEqual(Array(name.labels).count, folded.labelCount, "label count")
        guard let parent = folded.parent, let label = Array(folded.labels).first else { return }
        try checkEqual(try parent.prepending(label: label), folded, "label and parent")
        try check(folded.isSubdomain(of: parent) && !parent.isSubdomain(of: folded), "\(folded) is not below \(parent)")
        try check(parent < folded && !(folded < parent), "\(parent) does not sort before \(folded)")
        if let sibling = try? parent.prepending(label: label + [0]) {
            try check(folded < sibling, "\(folded) does not sort before \(sibling)")
        }
    }

    private func checkAddress(_ text: String) throws {
        let (ipv4, ipv6) = (IPAddressText.ipv4(text.utf8), IPAddressText.ipv6(text.utf8))
        try checkEqual(ipv4.map(RDATA.a), Self.systemAddress(text, family: AF_INET), "IPv4 address \(text)")
        try checkEqual(ipv6.map(RDATA.aaaa), Self.systemAddress(text, family: AF_INET6), "IPv6 address \(text)")
        if let ipv4 { try checkEqual(IPAddressText.format(ipv4: ipv4), text, "IPv4 text") }
        if let ipv6 {
            let formatted = IPAddressText.format(ipv6: ipv6)
            try checkEqual(Self.systemAddress(formatted, family: AF_INET6), RDATA.aaaa(ipv6.high, ipv6.low), formatted)
        }
    }

    private static func systemAddress(_ text: String, family: Int32) -> [UInt8]? {
        var address = [UInt8](repeating: 0, count: family == AF_INET ? 4 : 16)
        // SAFETY: `address` has the size that `inet_pton` writes for the family.
        return unsafe inet_pton(family, text, &address) == 1 ? address : nil
    }
}

import Basics
import DNSClient
import DNSServer
import DNSWire
import Settings

/// One element of `--forward-zone`. Lists are split at commas, so `lan=10.0.0.1,10.0.0.2` has two elements.
struct ForwardZoneEntry: Sendable {
    /// The domain or network as written, not yet validated. Nil for a further server of the previous domain.
    let domain: String?
    let server: UpstreamAddress

    /// Splits `text` at the `=` after the domain. A URL may contain further ones.
    fileprivate static func split(_ text: String) -> (domain: String?, server: String) {
        guard let sign = text.firstIndex(of: "="), !text[..<sign].contains("://") else { return (nil, text) }
        // systemd-resolved marks a routing domain with a tilde.
        return (String(text[..<sign].trimmingPrefix("~")), String(text[text.index(after: sign)...]))
    }
}

extension ValueParser where Value == ForwardZoneEntry {
    static let forwardZone: ValueParser = {
        var parser = ValueParser(
            noun: "a domain and a DNS server", example: "DOMAIN=ADDRESS[,ADDRESS] such as lan=192.168.1.1"
        ) { text in
            let (domain, server) = ForwardZoneEntry.split(text)
            guard domain != "", let server = try? UpstreamAddress(parsing: server) else { return nil }
            return ForwardZoneEntry(domain: domain, server: server)
        }
        parser.diagnose = { text in
            let (domain, server) = ForwardZoneEntry.split(text)
            if let unbound = UnboundServer.diagnose(server, prefix: domain.map { "--forward-zone \($0)=" } ?? "") {
                return unbound
            }
            if let dnsmasq = DnsmasqServer(text), text.contains("/") { return dnsmasq.diagnosis }
            if let domain, let dnsmasq = DnsmasqServer("/\(domain)/\(server)"), !domain.contains("/"),
                server.contains("#")
            {
                return dnsmasq.diagnosis
            }
            guard domain != nil || server.contains("://") || server.contains("#"),
                let diagnosis = UpstreamAddress.diagnose(server)
            else { return nil }
            return ValueDiagnosis(
                why: domain == nil ? diagnosis.why : "has a server that \(diagnosis.why)", remedy: diagnosis.remedy)
        }
        return parser
    }()
}

/// Builds the table of forward zones from `--forward-zone`.
enum ForwardZones {
    /// Returns the servers of each zone. A domain that is given several times gets all of its servers.
    static func table(_ values: SettingValues, served: [OwnerName]) throws(UserError) -> [OwnerName: [UpstreamAddress]]
    {
        let entries = values.list(ForwardSettings.zone)
        guard !entries.isEmpty else { return [:] }
        let location = values.location(of: ForwardSettings.zone.spec.name)
        let served = try TenantSettings(values).all.flatMap(\.domains) + served
        var table: [OwnerName: [UpstreamAddress]] = [:]
        var zones: [OwnerName] = []
        for entry in entries {
            if let domain = entry.domain { zones = try apexes(of: domain, location: location) }
            guard !zones.isEmpty else {
                throw UserError(
                    what: location, why: "the server \(entry.server) has no domain",
                    remedy: "use DOMAIN=\(entry.server), or --forward for all external names")
            }
            if let own = zones.first(where: served.contains) {
                throw UserError(
                    what: location, why: "\(own.textWithoutFinalDot) is a domain that this server serves itself",
                    remedy: "forward a subdomain such as dhcp.\(own.textWithoutFinalDot), or serve another domain")
            }
            for zone in zones where table[zone]?.contains(entry.server) != true {
                table[zone, default: []].append(entry.server)
            }
        }
        return table
    }

    /// Returns warnings about zones that were probably meant as networks, and match no name that clients query.
    static func warnings(_ values: SettingValues) -> [String] {
        let location: String = values.location(of: ForwardSettings.zone.spec.name)
        return Set(values.list(ForwardSettings.zone).compactMap(\.domain)).sorted().compactMap { text in
            problem(with: text).map { "\(location): \(PlainText.quoted(text)) \($0)" }
        }
    }

    private static func problem(with text: String) -> String? {
        if let network = IPNetwork.parse(text) {
            guard !text.contains("/"), text.hasSuffix(".0") || text.hasSuffix("::") else { return nil }
            return "matches only that one address; add the prefix length, as in \(text)/\(network.isIPv4 ? 24 : 64)"
        }
        let labels: [Substring] = text.lowercased().split(separator: ".")
        if labels.last == "in-addr" || labels.last == "ip6" { return "matches no reverse lookup; append .arpa" }
        // A top-level domain is never numeric (RFC 3696 §2).
        guard labels.last?.allSatisfy(\.isNumber) == true else { return nil }
        let address: String = (labels + ["0", "0", "0"]).prefix(4).joined(separator: ".")
        let example: String = IPNetwork.parse("\(address)/\(8 * labels.count)")?.description ?? "192.168.1.0/24"
        return "is read as a domain, and matches no reverse lookup; write a network as in \(example)"
    }

    /// Returns the zone of a domain, or the reverse zones of a network.
    private static func apexes(of text: String, location: String) throws(UserError) -> [OwnerName] {
        func invalid(_ why: String, _ remedy: String) -> UserError {
            UserError(what: location, why: "\(PlainText.quoted(text)) \(why)", remedy: remedy)
        }
        if let network = IPNetwork.parse(text) { return reverseZones(of: network) }
        let name = try SettingValues.domainName(text, location: location)
        // Only classless reverse zones have a slash in their name (RFC 2317).
        if text.contains("/"), !name.description.hasSuffix(".arpa.") {
            throw invalid("is not a valid network", "use a domain, or CIDR notation such as 192.168.1.0/24")
        }
        if name.isRoot { throw invalid("is the DNS root", "use --forward for all external names") }
        if text.hasPrefix("*") { throw invalid("is a wildcard", "remove the '*.'; a zone includes all names below it") }
        // DNS allows any byte in a label, but such a zone would never match, and its names would go to the public.
        if let stray = text.first(where: { !$0.isASCII || !($0.isLetter || $0.isNumber || "-_./\\".contains($0)) }) {
            throw invalid(
                "is not a domain name: it contains \(PlainText.quoted(String(stray)))",
                stray.isASCII ? "use only the domain, such as corp.example" : "use its ASCII form, which has xn--")
        }
        return [name]
    }

    /// Returns the reverse zones that cover exactly `network`. If the prefix does not end at a label, there are
    /// several: 172.16.0.0/12 has sixteen.
    static func reverseZones(of network: IPNetwork) -> [OwnerName] {
        let (bitsPerLabel, radix, suffix) = network.isIPv4 ? (8, 10, "in-addr.arpa") : (4, 16, "ip6.arpa")
        let digits = network.octets.flatMap { network.isIPv4 ? [Int($0)] : [Int($0 >> 4), Int($0 & 0xf)] }
        let labelCount = (network.prefixLength + bitsPerLabel - 1) / bitsPerLabel
        let freeBits = labelCount * bitsPerLabel - network.prefixLength
        return (0..<(1 << freeBits)).compactMap { offset in
            var labels = Array(digits.prefix(labelCount).reversed())
            if let first = labels.first { labels[0] = ((first >> freeBits) << freeBits) + offset }
            return try? OwnerName((labels.map { String($0, radix: radix) } + [suffix]).joined(separator: "."))
        }
    }
}

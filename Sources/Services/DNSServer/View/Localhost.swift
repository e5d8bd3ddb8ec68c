import DNSWire

/// The built-in data for `localhost`, its subdomains and its reverse names, served to all clients (RFC 6761 §6.3).
package enum Localhost {
    package static let name = Array("\u{09}localhost\u{00}".utf8)
    /// The reverse names of 127.0.0.1 and ::1.
    package static let reverseNames = [
        Array("\u{01}1\u{01}0\u{01}0\u{03}127\u{07}in-addr\u{04}arpa\u{00}".utf8),
        Array(("\u{01}1" + String(repeating: "\u{01}0", count: 31) + "\u{03}ip6\u{04}arpa\u{00}").utf8),
    ]
    /// The TTL in seconds. It is long because the records never change.
    static let ttl: UInt32 = 86_400

    /// Returns the `localhost` zone. The reverse names are not in a zone, because registrations can have them too.
    static func zone(_ table: NameTable) -> ServedZone {
        let authority = ServedZone.Authority(
            apex: name, mname: name, rname: Array("\u{06}nobody\u{07}invalid\u{00}".utf8), serial: 1,
            timers: (3_600, 1_200, 604_800, ttl), ttl: ttl, negativeTTL: ttl, isDomain: false)
        let hosts = [name, Array("\u{01}*".utf8) + name].compactMap { try? OwnerName(wire: $0) }
        let addresses = hosts.flatMap { host in
            [
                Zone.RRset(owner: host, type: .a, ttl: ttl, rdata: [[127, 0, 0, 1]]),
                Zone.RRset(owner: host, type: .aaaa, ttl: ttl, rdata: [[UInt8](repeating: 0, count: 15) + [1]]),
            ]
        }
        let servers = hosts.prefix(1).map { Zone.RRset(owner: $0, type: .ns, ttl: ttl, rdata: [name]) }
        return ServedZone(authority, servers + addresses, table: table)
    }
}

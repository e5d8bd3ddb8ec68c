import DNSWire
import NIOCore
import Settings

/// The DNS servers of one link in systemd-resolved, or its global ones. It uses only one server of a scope at a time.
struct ResolvedScope: Equatable, Sendable {
    /// Nil for the global scope.
    let link: String?
    var servers: [SocketAddress]
    /// The search domains and the routing domains.
    let domains: [OwnerName]

    var title: String { link.map { "the link \($0)" } ?? "the global DNS= setting" }

    /// - Parameter servers: In the form `ADDRESS[:PORT][%INTERFACE][#NAME]`.
    init(link: String?, servers: [Substring], domains: [Substring]) {
        self.link = link
        self.servers = servers.compactMap {
            let text = String($0.prefix { $0 != "#" && $0 != "%" })
            // The host is numeric, so this resolves only the interface.
            if text.hasPrefix("fe80:"), let link {
                return try? SocketAddress.makeAddressResolvingHost("\(text)%\(link)", port: 53)
            }
            return (try? SocketAddress(ipAddress: text, port: 53))
                ?? SocketEndpoint.parse(text, defaultPort: 53)?.socketAddress
        }
        self.domains = domains.compactMap { try? DomainName(String($0.drop { $0 == "~" })).folded }
    }

    /// Returns the number of labels of the longest domain that contains `name`, or nil if none does.
    func matchLength(_ name: OwnerName) -> Int? { domains.filter(name.isSubdomain).map(\.labelCount).max() }

    /// Returns the scopes that can get the queries for `name`.
    static func select(_ scopes: [ResolvedScope], for name: OwnerName) -> [ResolvedScope] {
        let usable: [ResolvedScope] = scopes.filter { !$0.servers.isEmpty }
        let best: Int? = usable.compactMap { $0.matchLength(name) }.max()
        return usable.filter { $0.matchLength(name) == best }
    }

    /// Parses the output of `resolvectl dns` and `resolvectl domain`.
    static func parse(servers: String, domains: String) -> [ResolvedScope] {
        let domainRows: [Row] = rows(domains)
        var scopes: [ResolvedScope] = rows(servers).map { row in
            ResolvedScope(
                link: row.link, servers: row.words, domains: domainRows.first { $0.link == row.link }?.words ?? [])
        }
        guard let global = scopes.firstIndex(where: { $0.link == nil }) else { return scopes }
        // resolvectl repeats a link's loopback servers in the global row.
        for server in scopes.filter({ $0.link != nil }).flatMap(\.servers) where server.isLoopback {
            if let index = scopes[global].servers.lastIndex(of: server) { scopes[global].servers.remove(at: index) }
        }
        return scopes
    }

    /// Returns the global scope, from the text of resolved.conf followed by its drop-ins.
    static func parse(configuration: String) -> ResolvedScope {
        var lists: [String: [Substring]] = [:]
        for line in configuration.split(whereSeparator: \.isNewline) {
            guard let equals = line.firstIndex(of: "=") else { continue }
            let key: String = line[..<equals].filter { !$0.isWhitespace }
            let words: [Substring] = line[equals...].dropFirst().split(whereSeparator: \.isWhitespace)
            lists[key] = words.isEmpty ? [] : lists[key, default: []] + words
        }
        return ResolvedScope(link: nil, servers: lists["DNS"] ?? [], domains: lists["Domains"] ?? [])
    }

    private typealias Row = (link: String?, words: [Substring])

    /// A row starts with `Global:` or `Link 2 (eth0):`, and continues on indented lines.
    private static func rows(_ output: String) -> [Row] {
        var rows: [Row] = []
        for line in output.split(whereSeparator: \.isNewline) {
            let words: [Substring] = line.split(whereSeparator: \.isWhitespace)
            if line.hasPrefix("Global") {
                rows.append((nil, Array(words.dropFirst())))
            } else if line.hasPrefix("Link "), words.count >= 3 {
                rows.append((String(words[2].dropFirst().prefix { $0 != ")" }), Array(words.dropFirst(3))))
            } else if !rows.isEmpty {
                rows[rows.count - 1].words += words
            }
        }
        return rows
    }
}

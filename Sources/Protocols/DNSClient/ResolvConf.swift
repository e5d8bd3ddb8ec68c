package import NIOCore

/// The name servers and query options of a `resolv.conf` file (resolv.conf(5)).
package struct ResolvConf: Sendable {
    /// A line that was ignored, and the reason.
    package struct IgnoredLine: Hashable, Sendable {
        /// The one-based line number.
        package let line: Int
        /// A description that includes the offending value.
        package let reason: String
    }

    /// The name servers in file order, without duplicates.
    package private(set) var nameservers: [SocketAddress] = []
    /// The `rotate` option: each query starts at the next server.
    package private(set) var rotates = false
    /// The `timeout` option: how long to wait for a server.
    package private(set) var timeout: Duration?
    /// The `attempts` option: how many times each server is tried.
    package private(set) var attempts: Int?
    /// The domains that are appended to short names, from the last `search` or `domain` line.
    package private(set) var searchDomains: [String] = []
    /// Lines with an invalid name server or option, or an unknown keyword.
    package private(set) var ignored: [IgnoredLine] = []

    package static let systemPath: String = "/etc/resolv.conf"
    /// Further name servers are ignored, as in other resolvers.
    package static let maxNameservers = 3
    /// Larger option values are clamped to these, as in glibc.
    private static let maxTimeout = 30
    private static let maxAttempts = 5
    /// The maximum number of ignored lines reported.
    private static let maxIgnored = 16
    private static let otherKeywords: Set<Substring> = ["domain", "search", "sortlist", "lookup", "family"]

    /// Parses the file's text. Scopes (`fe80::1%eth0`) are resolved against the machine's interfaces.
    package static func parse(_ text: String) -> ResolvConf {
        var result = ResolvConf()
        let plain = text.drop { $0 == "\u{feff}" }
        let lines = plain.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in lines.enumerated() {
            let words = line.split(whereSeparator: \.isWhitespace)
            guard let keyword = words.first, !keyword.hasPrefix("#"), !keyword.hasPrefix(";") else { continue }
            if keyword == "search" || keyword == "domain" { result.searchDomains = words.dropFirst().map(String.init) }
            if otherKeywords.contains(keyword) { continue }
            if keyword == "options" {
                for option in words.dropFirst() { result.take(option, line: index + 1) }
                continue
            }
            guard keyword == "nameserver" else {
                result.ignore(line: index + 1, "unknown keyword '\(keyword)'")
                continue
            }
            guard words.count > 1 else {
                result.ignore(line: index + 1, "nameserver without an address")
                continue
            }
            switch address(words[1]) {
            case .success(let address): result.add(address, line: index + 1)
            case .failure(let reason): result.ignore(line: index + 1, reason.text)
            }
        }
        return result
    }

    /// Whether `address` is one of systemd-resolved's stub listeners.
    package static func isResolvedStub(_ address: SocketAddress) -> Bool {
        address.port == 53 && ["127.0.0.53", "127.0.0.54"].contains(address.ipAddress)
    }

    /// Applies one word of an `options` line. Options that only concern stub resolvers are ignored.
    private mutating func take(_ option: Substring, line: Int) {
        if option == "rotate" { rotates = true }
        let parts = option.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard let name = parts.first, name == "timeout" || name == "attempts" else { return }
        guard parts.count == 2, let value = UInt(parts[1]).map(Int.init(clamping:)) else {
            return ignore(line: line, "option '\(option)' needs a number")
        }
        if name == "timeout" {
            timeout = .seconds(min(max(value, 1), Self.maxTimeout))
        } else {
            attempts = min(max(value, 1), Self.maxAttempts)
        }
    }

    private struct Reason: Error {
        let text: String
    }

    private mutating func add(_ address: SocketAddress, line: Int) {
        if nameservers.contains(address) { return }
        guard nameservers.count < Self.maxNameservers else {
            return ignore(line: line, "more than \(Self.maxNameservers) name servers")
        }
        nameservers.append(address)
    }

    private mutating func ignore(line: Int, _ reason: String) {
        guard ignored.count < Self.maxIgnored else { return }
        ignored.append(IgnoredLine(line: line, reason: reason))
    }

    /// Parses `192.0.2.1`, `2001:db8::1`, `fe80::1%eth0` or the BSD form with a port, `[192.0.2.1]:5353`.
    private static func address(_ word: Substring) -> Result<SocketAddress, Reason> {
        var host = word
        var port = 53
        if word.hasPrefix("["), let close = word.lastIndex(of: "]") {
            host = word[word.index(after: word.startIndex)..<close]
            let rest = word[word.index(after: close)...]
            if !rest.isEmpty {
                guard rest.hasPrefix(":"), let number = UInt16(rest.dropFirst()), number > 0 else {
                    return .failure(Reason(text: "invalid port in '\(word)'"))
                }
                port = Int(number)
            }
        }
        let parts = host.split(separator: "%", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = parts.first, let address = try? SocketAddress(ipAddress: String(first), port: port) else {
            return .failure(Reason(text: "'\(word)' is not an IP address"))
        }
        guard parts.count == 2 else { return .success(address) }
        guard case .v6 = address else {
            return .failure(Reason(text: "'\(word)' has a scope but is not an IPv6 address"))
        }
        // The host is known to be numeric, so this resolves only the scope and sends no DNS query.
        guard let scoped = try? SocketAddress.makeAddressResolvingHost(String(host), port: port) else {
            return .failure(Reason(text: "unknown interface '\(parts[1])' in '\(word)'"))
        }
        return .success(scoped)
    }
}

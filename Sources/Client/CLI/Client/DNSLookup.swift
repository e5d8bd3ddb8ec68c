import DNSClient
import DNSWire
import Settings

/// Sends the DNS query of `regdns lookup` and converts failures to `UserError`.
struct DNSLookup: Sendable {
    let server: SocketEndpoint

    /// Sends a query and returns the complete response.
    func send(_ question: Question) async throws(UserError) -> NameServer.Reply {
        guard let address = server.socketAddress else { throw failure("is not a usable address") }
        do {
            return try await NameServer(address).query(question)
        } catch {
            throw failure(error.description)
        }
    }

    private func failure(_ why: String) -> UserError {
        UserError(
            .unreachable, what: "DNS server \(server)", why: why,
            remedy: "start a server with 'regdns serve', or select another with --dns")
    }
}

/// Builds reverse DNS names (RFC 1035 section 3.5, RFC 3596 section 2.5).
enum ReverseLookupName {
    /// Returns the name that holds the PTR records of an address, or nil if `text` is not an IP address.
    static func of(_ text: String) -> String? {
        if let address = IPAddressText.ipv4(text.utf8) {
            // Reverse names start with the least significant part: 10.0.0.1 becomes 1.0.0.10.in-addr.arpa.
            let octets = (0..<4).map { String((address >> (8 * UInt32($0))) & 0xFF) }
            return octets.joined(separator: ".") + ".in-addr.arpa."
        }
        guard let address = IPAddressText.ipv6(text.utf8) else { return nil }
        let nibbles = [address.low, address.high].flatMap { half in
            (0..<16).map { String((half >> (4 * UInt64($0))) & 0xF, radix: 16) }
        }
        return nibbles.joined(separator: ".") + ".ip6.arpa."
    }
}

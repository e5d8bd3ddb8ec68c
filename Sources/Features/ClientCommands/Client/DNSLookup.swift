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

import Basics
import DNSClient
import DNSWire
import NIOCore
import Settings

/// Sends the DNS query of `regdns lookup` and converts failures to `UserError`.
struct DNSLookup: Sendable {
    let server: SocketEndpoint

    var address: SocketAddress {
        get throws(UserError) {
            guard let address = server.socketAddress else { throw failure("is not a usable address") }
            return address
        }
    }

    /// Sends a query and returns the complete response.
    func send(_ question: Question) async throws(UserError) -> NameServer.Reply {
        let address: SocketAddress = try self.address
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

extension DNSLookup {
    /// Parses the value of `--dns`.
    init(option: String) throws(UserError) {
        guard let server = SocketEndpoint.parse(option, defaultPort: 53), server.port != 0 else {
            throw UserError(
                what: "--dns", why: "\(PlainText.quoted(option)) is not the address of a DNS server",
                remedy: "use IP:PORT, such as 127.0.0.1:5354")
        }
        self.init(server: server)
    }
}

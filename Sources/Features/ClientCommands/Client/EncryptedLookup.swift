import DNSClient
import DNSConnections
import DNSWire
import Files
import NIOCore
import NIOPosix
import Settings
import TLS

/// Sends the query of `regdns lookup` over TLS or HTTPS, and converts failures to `UserError`.
struct EncryptedLookup: Sendable {
    /// Longer than the timeout for connecting, whose error is more specific.
    private static let timeout = TimeAmount.seconds(10)

    let server: UpstreamAddress
    let certificates: CertificateFiles

    func send(_ question: Question) async throws(UserError) -> NameServer.Reply {
        let connections = UpstreamConnections(group: MultiThreadedEventLoopGroup.singleton, trust: try trust())
        defer { connections.shutDown() }
        // The connection chooses the ID.
        let query = ResponseWriter(limit: 512, id: 0, flags: .recursionDesired, question: question, edns: EDNS())
            .finish()
        let response: [UInt8]
        do {
            response = try await connections.send(query, to: server, deadline: .now() + Self.timeout)
        } catch {
            throw failure(error)
        }
        do {
            return NameServer.Reply(message: try Message(reading: response), transport: .tcp)
        } catch {
            throw failure(UpstreamError(.invalidResponse, "sent a malformed response: \(error)"))
        }
    }

    private func trust() throws(UserError) -> UpstreamTrust {
        var watched = WatchedFiles()
        let material = try certificates.read(&watched)
        do {
            return try UpstreamTrust(material)
        } catch {
            throw certificates.error(error)
        }
    }

    private func failure(_ error: UpstreamError) -> UserError {
        UserError(.unreachable, what: "DNS server \(server)", why: error.description, remedy: remedy(for: error))
    }

    private func remedy(for error: UpstreamError) -> String {
        switch error.tlsCause {
        case .untrustedCertificate: return "pass the CA that signed it with --cacert or \(ClientVariables.authorities)"
        case .hostMismatch: return "pass a name from the certificate with --server-name"
        case .certificateOutsideValidity: return "renew the server's certificate, or check the clock of this machine"
        case .clientCertificateRequired, .certificateRejected:
            return "pass a valid client certificate with --cert and --key"
        case .peerUsesPlaintext, .peerRequiresTLS, nil: break
        }
        guard case .https = server else {
            return "check that --dns is a DNS over TLS port; regdns opens one with --dns-tls"
        }
        return "check that the URL is a DNS over HTTPS endpoint; regdns opens one with --dns-https"
    }
}

import Foundation
import RegdnsTestKit
import TLS

/// The shared test certificates: server and client certificates from a trusted CA, and one from an untrusted CA.
struct TestCertificates: Sendable {
    private static let made = Task { try await TestCertificates() }

    /// Generated once, because openssl is slow.
    static var shared: TestCertificates { get async throws { try await made.value } }

    static let host = "server.test"

    let authority: TestCA
    let stranger: TestCA
    let server: TestCA.Identity
    let expiredServer: TestCA.Identity
    let client: TestCA.Identity
    let expiredClient: TestCA.Identity
    let strangeClient: TestCA.Identity

    private init() async throws {
        authority = try await TestCA()
        stranger = try await TestCA("Stranger")
        server = try await authority.issue("server", names: "DNS:server.test,DNS:*.wild.test,IP:127.0.0.1,IP:::1")
        expiredServer = try await authority.issue("expired-server", names: "DNS:server.test", days: -1)
        client = try await authority.issue("client", names: "DNS:client.test,IP:10.0.0.1")
        expiredClient = try await authority.issue("expired-client", names: "DNS:client.test", days: -1)
        strangeClient = try await stranger.issue("strange-client", names: "DNS:client.test")
    }

    static func read(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path))) }

    /// Returns the PEM files for one side.
    func parts(_ identity: TestCA.Identity?, trusting authority: TestCA? = nil) throws -> TLSMaterial {
        TLSMaterial(
            authorities: try Self.read((authority ?? self.authority).certificate),
            certificate: try identity.map { try Self.read($0.certificate) },
            key: try identity.map { try Self.read($0.key) })
    }

    func clientTLS(_ identity: TestCA.Identity? = nil, protocols: [String] = []) throws -> ClientTLS {
        try ClientTLS(parts(identity), protocols: protocols)
    }

    func serverTLS(
        protocols: [String] = [], clients: ServerTLS.ClientCertificates = .none
    ) throws -> ServerTLS {
        try ServerTLS(parts(server), protocols: protocols, clients: clients)
    }
}

import Foundation
import RegdnsTestKit
import TLS

@testable import EtcdStore

/// The certificates of a cluster's client listeners, and of a client that they accept.
struct MemberTLS: Sendable {
    let authority: TestCA
    let server: TestCA.Identity
    /// Nil if client certificates are not required.
    let administrator: TestCA.Identity?
    let client: ClientTLS

    /// - Parameter demandsCertificates: Whether clients need a certificate, whose common name is then their etcd user.
    init(demandsCertificates: Bool = false) async throws {
        authority = try await TestCA()
        server = try await authority.issue("server", names: "DNS:localhost,IP:127.0.0.1")
        administrator = demandsCertificates ? try await authority.issue("root", names: "DNS:root") : nil
        client = try ClientTLS.reading(authority, administrator)
    }

    var flags: [String] {
        ["--cert-file", server.certificate, "--key-file", server.key]
            + (administrator == nil ? [] : ["--client-cert-auth", "--trusted-ca-file", authority.certificate])
    }

    /// For etcdctl.
    var controlFlags: [String] {
        ["--cacert", authority.certificate]
            + (administrator.map { ["--cert", $0.certificate, "--key", $0.key] } ?? [])
    }
}

extension TLSMaterial {
    static func reading(_ authority: TestCA, _ identity: TestCA.Identity? = nil) throws -> TLSMaterial {
        func read(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path))) }
        return TLSMaterial(
            authorities: try read(authority.certificate), certificate: try identity.map { try read($0.certificate) },
            key: try identity.map { try read($0.key) })
    }
}

extension ClientTLS {
    /// Returns client TLS settings like the store's: a trusted CA and an optional client certificate.
    static func reading(_ authority: TestCA, _ identity: TestCA.Identity? = nil) throws -> ClientTLS {
        try ClientTLS(try .reading(authority, identity), protocols: ["h2"])
    }
}

extension EtcdStoreConfiguration {
    mutating func use(_ tls: ClientTLS?) {
        if let tls { secure = { try tls.secure($0, host: $1) } }
    }
}

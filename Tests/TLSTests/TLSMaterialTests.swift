import Foundation
import RegdnsTestKit
import Testing

@testable import TLS

/// Validation of certificate and key files.
@Suite("Certificates and keys")
struct TLSMaterialTests {
    private func read(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path))) }

    private func failure(_ parts: TLSMaterial) -> TLSMaterialError? {
        do throws(TLSMaterialError) {
            _ = try ClientTLS(parts, protocols: ["h2"])
            return nil
        } catch {
            return error
        }
    }

    @Test("Valid CA bundles, chains and key formats are accepted, as is an empty configuration")
    func good() async throws {
        let authority = try await TestCA()
        let other = try await TestCA("Other")
        let identity = try await authority.issue("client", names: "DNS:client")
        let (root, otherRoot) = (try read(authority.certificate), try read(other.certificate))
        let (certificate, key) = (try read(identity.certificate), try read(identity.key))
        let old = authority.path("old-form.key")
        try await authority.openssl(["ec", "-in", identity.key, "-out", old])
        for parts in [
            TLSMaterial(), TLSMaterial(authorities: root),
            TLSMaterial(authorities: Array("a comment\n".utf8) + root + otherRoot),
            TLSMaterial(certificate: certificate, key: key),
            TLSMaterial(certificate: certificate + root, key: try read(old)),
            // The certificate and key in one file, used for both settings.
            TLSMaterial(certificate: certificate + key, key: certificate + key),
        ] {
            #expect(failure(parts) == nil)
        }
    }

    @Test("An invalid file is rejected with an error that names the part")
    func bad() async throws {
        let authority = try await TestCA()
        let identity = try await authority.issue("client", names: "DNS:client")
        let stranger = try await authority.issue("stranger", names: "DNS:stranger")
        let (certificate, key) = (try read(identity.certificate), try read(identity.key))
        let encrypted = authority.path("encrypted.key")
        try await authority.openssl(["ec", "-in", identity.key, "-aes128", "-passout", "pass:x", "-out", encrypted])
        let noCertificate = "does not contain a valid certificate"
        let noKey = "does not contain a readable private key"
        let cut = Array(certificate.prefix(certificate.count / 2))
        let spoilt = String(decoding: certificate, as: UTF8.self).replacing("MII", with: "MIJ")
        let cases: [(TLSMaterial, TLSMaterialError.Part, String)] = [
            (TLSMaterial(authorities: []), .authorities, noCertificate),
            (TLSMaterial(authorities: Array("hello".utf8)), .authorities, noCertificate),
            (TLSMaterial(authorities: key), .authorities, noCertificate),
            (TLSMaterial(authorities: cut), .authorities, noCertificate),
            (TLSMaterial(authorities: certificate + cut), .authorities, noCertificate),
            (TLSMaterial(certificate: Array(spoilt.utf8), key: key), .certificate, noCertificate),
            (TLSMaterial(certificate: key, key: key), .certificate, noCertificate),
            (TLSMaterial(certificate: certificate, key: certificate), .key, noKey),
            (TLSMaterial(certificate: certificate, key: []), .key, noKey),
            (TLSMaterial(certificate: certificate), .key, noKey),
            (TLSMaterial(certificate: certificate, key: try read(encrypted)), .key, noKey),
            (
                TLSMaterial(certificate: certificate, key: try read(stranger.key)), .key,
                "does not match the certificate"
            ),
        ]
        for (parts, part, why) in cases {
            let error = try #require(failure(parts), "\(part) \(why)")
            #expect(error.part == part && error.why == why, "\(error)")
            #expect(!error.expected.isEmpty)
        }
    }

    @Test("Control characters in certificate names are replaced")
    func names() {
        let names = CertificateNames(commonName: "a\r\nb\u{1b}[1m", dnsNames: ["ä.test"], addresses: ["::1"])
        #expect("\(names)" == "common_name=a??b?[1m, alternative_names=ä.test,::1")
        #expect("\(CertificateNames())".isEmpty)
    }

    @Test(
        "IP addresses are distinguished from host names",
        arguments: [
            ("127.0.0.1", .address("127.0.0.1")), ("::1", .address("::1")), ("fe80::1%eth0", .address("fe80::1")),
            ("etcd.test", .name("etcd.test")), ("etcd.test.", .name("etcd.test")), ("1.2.3", .name("1.2.3")),
        ] as [(String, TLSHost)])
    func hosts(text: String, host: TLSHost) {
        #expect(TLSHost(text) == host)
    }
}

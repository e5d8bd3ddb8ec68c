/// The certificates in a PEM text, without anything else that the text may hold, such as a private key.
package struct CertificateBundle: Sendable {
    private let certificates: [Certificate]

    /// Returns nil if the text has no certificate, or a malformed one.
    package init?(pem: [UInt8]) {
        guard let certificates = Certificate.all(in: pem) else { return nil }
        self.certificates = certificates
    }

    package var pem: [UInt8] { certificates.flatMap(\.pem) }
    /// The concatenated DER encodings, which do not depend on how the text was formatted.
    package var der: [UInt8] { certificates.flatMap(\.der) }
}

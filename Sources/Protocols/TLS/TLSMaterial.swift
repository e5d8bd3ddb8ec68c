/// The contents of the PEM files for one side of a TLS connection.
package struct TLSMaterial: Sendable {
    /// The CA bundle, or nil for the system trust store.
    package var authorities: [UInt8]?
    /// Whether the system trust store counts besides `authorities`.
    package var addsSystemAuthorities: Bool = false
    /// The local certificate, followed by any intermediate certificates.
    package var certificate: [UInt8]?
    /// The private key of `certificate`.
    package var key: [UInt8]?

    package init(authorities: [UInt8]? = nil, certificate: [UInt8]? = nil, key: [UInt8]? = nil) {
        self.authorities = authorities
        self.certificate = certificate
        self.key = key
    }
}

/// An error in one of the PEM files. `why` is phrased to follow the file's name.
package struct TLSMaterialError: Error, Sendable, Hashable {
    package enum Part: Sendable, Hashable {
        case authorities, certificate, key
    }

    package let part: Part
    package let why: String
    /// What the file should contain.
    package let expected: String

    static let unreadableKey: TLSMaterialError = TLSMaterialError(
        part: .key, why: "does not contain a readable private key",
        expected: "-----BEGIN PRIVATE KEY-----, not encrypted")
}

extension TLSMaterial {
    func readAuthorities() throws(TLSMaterialError) -> [Certificate]? { try Self.read(authorities, .authorities) }

    /// The earliest expiry time in the local certificate chain, in Unix seconds. Nil without a certificate.
    package var certificateExpiry: Int64? {
        get throws(TLSMaterialError) { try readCertificate()?.map(\.expiry).min() }
    }

    /// The common name and the expiry time in Unix seconds of each CA in `authorities`.
    package var authorityExpiries: [(name: String?, expiry: Int64)] {
        get throws(TLSMaterialError) { try readAuthorities()?.map { ($0.names.commonName, $0.expiry) } ?? [] }
    }

    /// Parses the local certificate chain, leaf first.
    func readCertificate() throws(TLSMaterialError) -> [Certificate]? { try Self.read(certificate, .certificate) }

    private static func read(
        _ text: [UInt8]?, _ part: TLSMaterialError.Part
    ) throws(TLSMaterialError) -> [Certificate]? {
        guard let text else { return nil }
        guard let certificates = Certificate.all(in: text) else {
            throw TLSMaterialError(
                part: part, why: "does not contain a valid certificate", expected: "-----BEGIN CERTIFICATE----- (PEM)")
        }
        return certificates
    }
}

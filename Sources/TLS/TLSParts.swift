/// The contents of the PEM files behind one side of TLS connections, as they were read.
package struct TLSParts: Sendable {
    /// Certificates of the authorities that are trusted; nil: the system's.
    package var authorities: [UInt8]?
    /// This side's own certificate, with those between it and its authority.
    package var certificate: [UInt8]?
    /// The key of `certificate`.
    package var key: [UInt8]?

    package init(authorities: [UInt8]? = nil, certificate: [UInt8]? = nil, key: [UInt8]? = nil) {
        self.authorities = authorities
        self.certificate = certificate
        self.key = key
    }
}

/// What is wrong with one of the parts; in a form that follows the name of its file.
package struct TLSPartError: Error, Sendable, Hashable {
    package enum Part: Sendable, Hashable {
        case authorities, certificate, key
    }

    package let part: Part
    package let why: String
    /// What the file should hold.
    package let expected: String
}

extension TLSParts {
    func readAuthorities() throws(TLSPartError) -> [Certificate]? { try Self.read(authorities, .authorities) }

    /// When this side's certificate ends, or one of those between it and its authority if that is earlier: seconds
    /// since 1970. Nil without a certificate.
    package var certificateEnd: Int64? {
        get throws(TLSPartError) { try readCertificate()?.map(\.end).min() }
    }

    /// This side's certificate, and after it those between it and its authority.
    func readCertificate() throws(TLSPartError) -> [Certificate]? { try Self.read(certificate, .certificate) }

    private static func read(
        _ text: [UInt8]?, _ part: TLSPartError.Part
    ) throws(TLSPartError) -> [Certificate]? {
        guard let text else { return nil }
        guard let certificates = Certificate.all(in: text) else {
            throw TLSPartError(
                part: part, why: "does not contain a valid certificate", expected: "-----BEGIN CERTIFICATE----- (PEM)")
        }
        return certificates
    }
}

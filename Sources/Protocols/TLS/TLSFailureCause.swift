import COpenSSL

/// A common reason for a failed TLS connection, so that a client can suggest the option that fixes it.
package enum TLSFailureCause: Hashable, Sendable {
    /// The client used TLS, and the port does not.
    case peerUsesPlaintext
    /// The client did not use TLS, and the port requires it.
    case peerRequiresTLS
    /// The peer's certificate is not signed by a trusted CA.
    case untrustedCertificate
    /// The peer's certificate has expired or is not valid yet.
    case certificateOutsideValidity
    /// The peer's certificate is for another host name or address.
    case hostMismatch
    /// The server requires a client certificate, and the client has none.
    case clientCertificateRequired
    /// The peer rejected the local certificate.
    case certificateRejected

    /// The cause of an error from a TLS channel, or nil if it is not one of these.
    package init?(of error: any Error) {
        guard let cause = (error as? TLSError)?.cause else { return nil }
        self = cause
    }

    static func classify(_ failure: TLSFailure, hasCertificate: Bool) -> TLSFailureCause? {
        switch failure {
        case .refused(_, isHostMismatch: true), .impossibleName: return .hostMismatch
        case .refused(let certificate, isHostMismatch: false):
            let isCurrent = certificate.notBefore.isPast && !certificate.notAfter.isPast
            return isCurrent ? .untrustedCertificate : .certificateOutsideValidity
        case .alert(let number):
            let certificateAlerts: [Int32] = [
                TLS13_AD_CERTIFICATE_REQUIRED, SSL3_AD_BAD_CERTIFICATE, SSL3_AD_CERTIFICATE_UNKNOWN, TLS1_AD_UNKNOWN_CA,
                SSL3_AD_CERTIFICATE_EXPIRED, SSL3_AD_UNSUPPORTED_CERTIFICATE,
            ]
            guard certificateAlerts.contains(number) else { return nil }
            return hasCertificate ? .certificateRejected : .clientCertificateRequired
        case .other(let number, _):
            let isPlaintext = number == SSL_R_WRONG_VERSION_NUMBER || number == SSL_R_PACKET_LENGTH_TOO_LONG
            return isPlaintext ? .peerUsesPlaintext : nil
        }
    }
}

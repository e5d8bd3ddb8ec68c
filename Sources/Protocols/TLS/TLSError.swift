import COpenSSL

/// A TLS connection error, described for the operator who manages the certificates. OpenSSL's own messages are cryptic
/// and use one text for many causes.
package struct TLSError: Error, CustomStringConvertible {
    package let description: String
    private(set) var cause: TLSFailureCause?
    /// Whether the protocol failed, as opposed to a connection that closed or stalled.
    package private(set) var isProtocolFailure: Bool = false

    init(_ description: String) { self.description = description }

    init(_ failure: TLSFailure, _ context: TLSContext, host: String?) {
        cause = TLSFailureCause.classify(failure, hasCertificate: context.hasCertificate)
        isProtocolFailure = true
        let host = host ?? "us"
        description =
            switch failure {
            case .refused(let certificate, isHostMismatch: true):
                "its certificate is not valid for \(host); it is valid for \("\(certificate.names)".prefix(200))"
            case .refused(let certificate, isHostMismatch: false): Self.refusal(of: certificate, context)
            case .impossibleName: "\(host) is not a valid name for a certificate"
            case .alert(let number):
                Self.meaning(ofAlert: number, context) ?? "TLS: the \(context.side.other) sent alert \(number)"
            case .other(let number, let text): Self.meaning(ofError: number, context) ?? "TLS: \(text)"
            }
    }

    /// Returns the error for a connection that closed during the handshake.
    static func interruptedHandshake(_ context: TLSContext) -> TLSError {
        TLSError("the \(context.side.other) closed the connection during the TLS handshake; does it use TLS?")
    }

    /// Returns the error for a connection that closed without close_notify, so data may have been truncated.
    static func truncated(_ context: TLSContext) -> TLSError {
        TLSError("the \(context.side.other) closed the connection without a TLS close_notify")
    }

    private static func refusal(of certificate: Certificate, _ context: TLSContext) -> String {
        if certificate.notAfter.isPast { return "its certificate expired at \(certificate.notAfter.text)" }
        if !certificate.notBefore.isPast { return "its certificate is not valid before \(certificate.notBefore.text)" }
        let trusted = context.hasAuthorities ? "the configured CA bundle" : "the system trust store"
        return """
            its certificate is not trusted: it was not issued by a CA in \(trusted), \
            or that CA has expired, or it is not a \(context.side.other) certificate
            """
    }

    /// Describes an alert from the peer (RFC 8446 §6.2).
    private static func meaning(ofAlert number: Int32, _ context: TLSContext) -> String? {
        let other = "the \(context.side.other)"
        let localCertificate = context.side.isClient ? "our client certificate" : "our certificate"
        let demand = "the server requires \(context.hasCertificate ? "a different" : "a") client certificate"
        return switch number {
        case SSL3_AD_BAD_CERTIFICATE where !context.hasCertificate, TLS13_AD_CERTIFICATE_REQUIRED: demand
        case SSL3_AD_BAD_CERTIFICATE, SSL3_AD_CERTIFICATE_UNKNOWN: "\(other) rejected \(localCertificate)"
        case TLS1_AD_UNKNOWN_CA: "\(other) does not trust the CA of \(localCertificate)"
        case SSL3_AD_CERTIFICATE_EXPIRED: "\(other) rejected \(localCertificate) as expired or not yet valid"
        case SSL3_AD_UNSUPPORTED_CERTIFICATE:
            "\(other) rejected \(localCertificate) as not valid for \(context.side.isClient ? "clients" : "servers")"
        case TLS1_AD_PROTOCOL_VERSION: "\(other) does not support TLS 1.2 or newer"
        case TLS1_AD_NO_APPLICATION_PROTOCOL: "\(other) offers no supported application protocol (ALPN)"
        default: nil
        }
    }

    private static func meaning(ofError number: Int32, _ context: TLSContext) -> String? {
        let other = "the \(context.side.other)"
        return switch number {
        case SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTP_REQUEST, SSL_R_HTTPS_PROXY_REQUEST, SSL_R_PACKET_LENGTH_TOO_LONG:
            "\(other) does not use TLS"
        case SSL_R_UNSUPPORTED_PROTOCOL, SSL_R_VERSION_TOO_LOW: "\(other) does not support TLS 1.2 or newer"
        case SSL_R_NO_APPLICATION_PROTOCOL: "\(other) offers no supported application protocol (ALPN)"
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: "\(other) did not present the required certificate"
        default: nil
        }
    }
}

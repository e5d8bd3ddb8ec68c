package import NIOCore

/// The negotiated parameters of a TLS connection. Fired as a user inbound event after the handshake, before any data.
package struct TLSHandshakeResult: Sendable, Hashable {
    /// `TLSv1.2` or `TLSv1.3`.
    package let version: String
    /// The protocol negotiated through ALPN (RFC 7301), if any.
    package let applicationProtocol: String?
    /// The host name that the client sent as SNI (RFC 6066 §3).
    package let serverName: String?
    /// The names in the peer's verified certificate, or nil if it presented none.
    package let peer: CertificateNames?
    /// Whether an earlier session was resumed (RFC 8446 §2.2).
    package let isResumed: Bool
}

extension TLSHandshakeResult {
    /// Returns a channel's handshake result, or nil before the handshake or without TLS. Must be called on the
    /// channel's event loop.
    package static func of(_ channel: any Channel) -> TLSHandshakeResult? {
        (try? channel.pipeline.syncOperations.handler(type: TLSHandler.self))?.handshakeResult
    }
}

/// The host name or IP address that a server's certificate must match.
enum TLSHost: Hashable {
    case name(String)
    case address(String)

    init(_ text: String) {
        // Strip an IPv6 zone (RFC 4007 §11) and a trailing dot, which never appear in certificates.
        let address = text.split(separator: "%", omittingEmptySubsequences: false).first.map(String.init) ?? text
        if (try? SocketAddress(ipAddress: address, port: 0)) != nil {
            self = .address(address)
        } else {
            self = .name(text.hasSuffix(".") ? String(text.dropLast()) : text)
        }
    }
}

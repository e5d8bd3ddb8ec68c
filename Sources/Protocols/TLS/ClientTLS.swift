package import NIOCore
import Synchronization

/// The client-side TLS configuration: trusted CAs and an optional client certificate. It requires TLS 1.2 or newer and
/// verifies the server's host name.
package final class ClientTLS: Sendable {
    private let protocols: [String]
    private let verifiesServer: Bool
    private let context: Mutex<TLSContext>

    /// - Parameters:
    ///   - protocols: The application protocols to offer through ALPN (RFC 7301).
    ///   - verifiesServer: If false, any certificate is accepted. Only health checks that request it use this.
    package init(_ parts: TLSMaterial, protocols: [String], verifiesServer: Bool = true) throws(TLSMaterialError) {
        self.protocols = protocols
        self.verifiesServer = verifiesServer
        context = Mutex(try TLSContext(.client, parts, protocols: protocols, verifiesPeer: verifiesServer))
    }

    /// Whether a client certificate is configured.
    package var hasClientCertificate: Bool { context.withLock { $0.hasCertificate } }

    /// Replaces the certificates for new connections. Existing connections are unaffected. If this throws, nothing
    /// changes.
    package func renew(_ parts: TLSMaterial) throws(TLSMaterialError) {
        let new = try TLSContext(.client, parts, protocols: protocols, verifiesPeer: verifiesServer)
        context.withLock { $0 = new }
    }

    /// Appends TLS to a new channel's pipeline. Must be called on the channel's event loop. A `TLSHandshakeResult`
    /// event signals the completed handshake, and failures arrive through `errorCaught` with a readable description.
    ///
    /// - Parameter host: The host name or IP address to verify the certificate against. IP addresses are not sent as
    ///   SNI (RFC 6066 §3).
    package func secure(_ channel: any Channel, host: String) throws {
        try TLSHandler.secure(channel, context.withLock { $0 }, host: host, handshakeLimit: nil)
    }
}

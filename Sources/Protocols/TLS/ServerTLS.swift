package import NIOCore
import Synchronization

/// The server-side TLS configuration: its certificate and its client certificate policy. It requires TLS 1.2 or newer.
package final class ServerTLS: Sendable {
    /// Whether to request a client certificate. An invalid certificate is rejected even if it is optional.
    package enum ClientCertificates: Sendable, Hashable {
        case none, optional, required
    }

    private let protocols: [String]
    private let clients: ClientCertificates
    private let handshakeLimit: TimeAmount?
    private let context: Mutex<TLSContext>

    /// - Parameters:
    ///   - material: The certificate and key, and the CA bundle if client certificates are requested.
    ///   - protocols: The ALPN protocols (RFC 7301) in order of preference. A client that offers only other protocols
    ///     is rejected; one that offers none is accepted.
    ///   - handshakeLimit: The handshake timeout, or nil if the caller enforces its own.
    package init(
        _ material: TLSMaterial, protocols: [String], clients: ClientCertificates = .none,
        handshakeLimit: TimeAmount? = .seconds(10)
    ) throws(TLSMaterialError) {
        self.protocols = protocols
        self.clients = clients
        self.handshakeLimit = handshakeLimit
        context = Mutex(try Self.context(material, clients, protocols))
    }

    /// Replaces the certificates for new connections, which can no longer resume earlier sessions. Existing connections
    /// are unaffected. If this throws, nothing changes.
    package func renew(_ material: TLSMaterial) throws(TLSMaterialError) {
        let new = try Self.context(material, clients, protocols)
        context.withLock { $0 = new }
    }

    /// Adds TLS to a new channel's pipeline. Must be called on the channel's event loop. A `TLSHandshakeResult` event
    /// signals the completed handshake, and failures arrive through `errorCaught` with a readable description.
    ///
    /// - Parameter position: Where to add the handler. Handlers after it see plaintext.
    package func secure(
        _ channel: any Channel, position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        try TLSHandler.secure(
            channel, context.withLock { $0 }, host: nil, handshakeLimit: handshakeLimit, position: position)
    }

    private static func context(
        _ material: TLSMaterial, _ clients: ClientCertificates, _ protocols: [String]
    ) throws(TLSMaterialError) -> TLSContext {
        guard material.certificate != nil else {
            throw TLSMaterialError(part: .certificate, why: "is not set", expected: "the server's certificate (PEM)")
        }
        guard clients == .none || material.authorities != nil else {
            // Never fall back to the system CAs, which issue certificates to anyone.
            throw TLSMaterialError(
                part: .authorities, why: "is not set", expected: "the CA bundle for client certificates")
        }
        return try TLSContext(.server(clients), material, protocols: protocols)
    }
}

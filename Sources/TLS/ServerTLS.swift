package import NIOCore
import Synchronization

/// The server's side of TLS connections: its certificate, and what it asks of clients. TLS 1.2 or newer.
package final class ServerTLS: Sendable {
    /// Whether clients show who they are. Whoever shows a certificate that is not good is refused.
    package enum ClientCertificates: Sendable, Hashable {
        case none, optional, required
    }

    private let protocols: [String]
    private let clients: ClientCertificates
    private let handshakeLimit: TimeAmount?
    private let context: Mutex<TLSContext>

    /// - Parameters:
    ///   - parts: a certificate with its key, and, when clients show certificates, the authorities that issue them.
    ///   - protocols: what is spoken over TLS, the dearest first. A client that offers others only (by ALPN, RFC 7301)
    ///     is refused; one that offers none is not.
    ///   - handshakeLimit: how long a client has for its handshake; nil: others see to that.
    package init(
        _ parts: TLSParts, protocols: [String], clients: ClientCertificates = .none,
        handshakeLimit: TimeAmount? = .seconds(10)
    ) throws(TLSPartError) {
        self.protocols = protocols
        self.clients = clients
        self.handshakeLimit = handshakeLimit
        context = Mutex(try Self.context(parts, clients, protocols))
    }

    /// Takes other certificates for connections that come; those that are stay as they were. When it throws, nothing
    /// has changed. Clients cannot resume earlier sessions then.
    package func renew(_ parts: TLSParts) throws(TLSPartError) {
        let new = try Self.context(parts, clients, protocols)
        context.withLock { $0 = new }
    }

    /// Puts TLS into a new connection's pipeline; call on its event loop. `TLSAgreement` comes as an event when the
    /// handshake is over. What fails is told by `errorCaught`, with a description for operators.
    ///
    /// - Parameter position: handlers behind it see text, those before it octets of TLS.
    package func secure(
        _ channel: any Channel, position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        try TLSHandler.secure(
            channel, context.withLock { $0 }, host: nil, handshakeLimit: handshakeLimit, position: position)
    }

    private static func context(
        _ parts: TLSParts, _ clients: ClientCertificates, _ protocols: [String]
    ) throws(TLSPartError) -> TLSContext {
        guard parts.certificate != nil else {
            throw TLSPartError(part: .certificate, why: "is not set", expected: "the server's certificate (PEM)")
        }
        guard clients == .none || parts.authorities != nil else {
            // The system's issue certificates to everybody.
            throw TLSPartError(
                part: .authorities, why: "is not set", expected: "the CA bundle for client certificates")
        }
        return try TLSContext(.server(clients), parts, protocols: protocols)
    }
}

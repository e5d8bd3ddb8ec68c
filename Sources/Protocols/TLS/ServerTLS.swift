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
    private let state: Mutex<State>

    private struct State {
        var context: TLSContext
        var authorities: [UInt8]?
        /// The open connections, if clients present certificates.
        var channels: [ObjectIdentifier: any Channel] = [:]
    }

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
        state = Mutex(State(context: try Self.context(material, clients, protocols), authorities: material.authorities))
    }

    /// Replaces the certificates for new connections, which can no longer resume earlier sessions. Existing connections
    /// stay open, unless a changed CA bundle no longer accepts their client certificate. If this throws, nothing
    /// changes.
    package func renew(_ material: TLSMaterial) throws(TLSMaterialError) {
        let new = try Self.context(material, clients, protocols)
        let affected = state.withLock { state in
            defer { (state.context, state.authorities) = (new, material.authorities) }
            return state.authorities == material.authorities ? [] : Array(state.channels.values)
        }
        for channel in affected {
            channel.eventLoop.execute { TLSHandler.closeUnlessTrusted(channel, by: new) }
        }
    }

    /// Adds TLS to a new channel's pipeline. Must be called on the channel's event loop. A `TLSHandshakeResult` event
    /// signals the completed handshake, and failures arrive through `errorCaught` with a readable description.
    ///
    /// - Parameter position: Where to add the handler. Handlers after it see plaintext.
    package func secure(
        _ channel: any Channel, position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        let id = ObjectIdentifier(channel)
        let context = state.withLock { state in
            if clients != .none { state.channels[id] = channel }
            return state.context
        }
        if clients != .none {
            channel.closeFuture.whenComplete { [self] _ in state.withLock { $0.channels[id] = nil } }
        }
        try TLSHandler.secure(
            channel, context, host: nil, handshakeLimit: handshakeLimit, position: position)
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

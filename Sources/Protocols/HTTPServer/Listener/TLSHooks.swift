package import NIOCore

/// The TLS hooks of a listener, injected so that this module does not depend on the TLS module.
package struct TLSHooks: Sendable {
    /// Adds TLS at the front of a channel's pipeline. Called on the channel's event loop.
    let secure: @Sendable (any Channel) throws -> Void
    /// Returns whether a pipeline event signals a completed handshake.
    let isHandshakeComplete: @Sendable (Any) -> Bool
    /// Called when a handshake fails, with the client's address if it is known.
    let whenFailed: @Sendable (_ peer: String?, _ reason: any Error) -> Void

    package init(
        secure: @escaping @Sendable (any Channel) throws -> Void,
        isHandshakeComplete: @escaping @Sendable (Any) -> Bool,
        whenFailed: @escaping @Sendable (_ peer: String?, _ reason: any Error) -> Void
    ) {
        self.secure = secure
        self.isHandshakeComplete = isHandshakeComplete
        self.whenFailed = whenFailed
    }
}

extension HTTPResponse {
    /// The response to a plaintext request on a TLS port.
    static let needsTLS = HTTPResponse(
        status: .badRequest, headers: [.contentType: "text/plain; charset=utf-8"],
        body: .bytes(Array("This port requires HTTPS: use an https:// URL\n".utf8)))
}

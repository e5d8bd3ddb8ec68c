package import NIOCore

/// TLS in front of the connections of a listener, filled in by who knows it.
package struct TLSFront: Sendable {
    /// Puts TLS at the beginning of a connection's pipeline; on its event loop.
    let secure: @Sendable (any Channel) throws -> Void
    /// Whether an event of the pipeline says that the handshake is over.
    let isAgreement: @Sendable (Any) -> Bool
    /// Told why the handshake with a client has failed; the client's address may not be known.
    let whenFailed: @Sendable (_ peer: String?, _ reason: any Error) -> Void

    package init(
        secure: @escaping @Sendable (any Channel) throws -> Void, isAgreement: @escaping @Sendable (Any) -> Bool,
        whenFailed: @escaping @Sendable (_ peer: String?, _ reason: any Error) -> Void
    ) {
        self.secure = secure
        self.isAgreement = isAgreement
        self.whenFailed = whenFailed
    }
}

extension HTTPAnswer {
    /// To who speaks HTTP without TLS where TLS is spoken.
    static let needsTLS = HTTPAnswer(
        status: .badRequest, headers: [.contentType: "text/plain; charset=utf-8"],
        body: .bytes(Array("This port requires HTTPS: use an https:// URL\n".utf8)))
}

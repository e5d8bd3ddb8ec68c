import Synchronization
package import TLS

/// The CAs that the certificates of TLS and HTTPS upstreams are verified against.
package final class UpstreamTrust: Sendable {
    enum ApplicationProtocol {
        case dns, http

        var alpnNames: [String] { self == .dns ? ["dot"] : ["h2", "http/1.1"] }
    }

    /// The system trust store. It is loaded on first use, so it costs nothing without encrypted upstreams.
    package static var system: UpstreamTrust { UpstreamTrust() }

    /// The PEM text, or nil for the system trust store.
    let caBundle: [UInt8]?
    private let contexts = Mutex<[ApplicationProtocol: ClientTLS]>([:])

    private init() { caBundle = nil }

    /// Trusts only the CAs in `caBundle`, the contents of a PEM file.
    package init(caBundle: [UInt8]) throws(TLSMaterialError) {
        self.caBundle = caBundle
        _ = try client(for: .dns)
    }

    func client(for applicationProtocol: ApplicationProtocol) throws(TLSMaterialError) -> ClientTLS {
        if let client = contexts.withLock({ $0[applicationProtocol] }) { return client }
        let client = try ClientTLS(TLSMaterial(authorities: caBundle), protocols: applicationProtocol.alpnNames)
        contexts.withLock { $0[applicationProtocol] = client }
        return client
    }
}

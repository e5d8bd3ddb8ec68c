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

    private let material: TLSMaterial
    private let contexts = Mutex<[ApplicationProtocol: ClientTLS]>([:])

    private init() { material = TLSMaterial() }

    /// Trusts only the CAs in `caBundle`, the contents of a PEM file.
    package convenience init(caBundle: [UInt8]) throws(TLSMaterialError) {
        try self.init(TLSMaterial(authorities: caBundle))
    }

    /// Trusts the CAs of `material`, and presents its client certificate if it has one.
    package init(_ material: TLSMaterial) throws(TLSMaterialError) {
        self.material = material
        _ = try client(for: .dns)
    }

    func hasSameCertificates(as other: UpstreamTrust) -> Bool {
        material.authorities == other.material.authorities && material.certificate == other.material.certificate
    }

    func client(for applicationProtocol: ApplicationProtocol) throws(TLSMaterialError) -> ClientTLS {
        if let client = contexts.withLock({ $0[applicationProtocol] }) { return client }
        let client = try ClientTLS(material, protocols: applicationProtocol.alpnNames)
        contexts.withLock { $0[applicationProtocol] = client }
        return client
    }
}

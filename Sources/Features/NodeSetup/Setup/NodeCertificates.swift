import APISupport
import Basics
import Files
import Settings
import TLS

/// The CA and the certificate of a node, as its clients will see them.
struct NodeCertificates {
    private static let maxFileBytes: Int = 1 << 20

    /// Nil without `--tls-ca`.
    let authority: CertificateBundle?
    /// Nil without TLS.
    private let chain: CertificateBundle?
    private let values: SettingValues

    init(_ values: SettingValues) throws(UserError) {
        self.values = values
        chain = try CertificateFiles.ofListeners(values).serverChain()
        authority = try values.value(HTTPSettings.tlsCA).map { path throws(UserError) in
            guard let bundle = Self.read(path) else {
                throw UserError(
                    what: "--tls-ca \(path)", why: "is not a readable certificate file", remedy: "specify a PEM file")
            }
            return bundle
        }
    }

    static func read(_ path: String) -> CertificateBundle? {
        (try? TextFile.utf8(path, maxBytes: maxFileBytes, invalidBytes: .keep)).flatMap(CertificateBundle.init)
    }

    func covers(_ host: String) -> Bool { chain?.covers(host) == true }

    /// A name by which clients can reach a node whose certificate lacks its address.
    var hostName: String? { chain?.names.dnsNames.first { !$0.hasPrefix("*") } }

    /// Throws if no client could verify the user's own certificate, and otherwise returns warnings about it.
    func check(address: String) throws(UserError) -> [String] {
        guard let chain, let path = values.value(HTTPSettings.tlsCertificate) else { return [] }
        if let problem = authority.flatMap(chain.problem(trusting:)) {
            throw UserError(
                what: "--tls-cert \(path)", why: "is not accepted by the cluster's CA (\(problem))",
                remedy: "use a valid certificate from that CA, followed by any intermediate ones")
        }
        guard !covers(address) else { return [] }
        guard !chain.names.dnsNames.isEmpty else {
            throw UserError(
                what: "--tls-cert \(path)", why: "contains neither \(address) nor a host name",
                remedy: "use a certificate with IP:\(address) among its alternative names")
        }
        return ["--tls-cert \(path) does not contain \(address), so clients must use a host name in --server"]
    }

    /// Returns the URLs of the node's HTTP port that its certificate is valid for.
    ///
    /// Loopback comes first, because only such a client may register a check of a loopback address.
    func urls(address: String) -> [String] {
        let all: [(host: String, port: Int)] = values.endpoints(HTTPSettings.http).filter { $0.port != 0 }
            .flatMap { endpoint in
                let local: String? = ["0.0.0.0": "127.0.0.1", "::": "::1"][endpoint.host]
                return (local.map { [$0, address] } ?? [endpoint.host]).map { ($0, endpoint.port) }
            }
        let isLocal: (String) -> Bool = ["127.0.0.1", "::1"].contains
        return (all.filter { isLocal($0.host) } + all.filter { !isLocal($0.host) }).compactMap { host, port in
            let valid: String? = covers(host) ? host : isLocal(host) && host != address ? nil : hostName
            return valid.map { "https://" + HostPort.text($0, port) }
        }
    }
}

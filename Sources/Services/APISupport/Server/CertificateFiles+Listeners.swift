import DNSClient
import DNSWire
import NIOCore
import RegistryStore
import ServerRuntime
package import Settings
import TLS

extension CertificateFiles {
    /// Returns the files for the TLS of the HTTP port: its own certificate, or else the CA that issues one.
    package static func ofListeners(_ values: SettingValues) throws(UserError) -> CertificateFiles {
        let own = try CertificateFiles(
            values, authorities: HTTPSettings.tlsClientCA, certificate: HTTPSettings.tlsCertificate,
            key: HTTPSettings.tlsKey)
        guard own.certificate == nil, values.value(HTTPSettings.tlsCAKey) != nil else { return own }
        var files = try CertificateFiles(
            values, authorities: HTTPSettings.tlsClientCA, certificate: HTTPSettings.tlsCA, key: HTTPSettings.tlsCAKey)
        let names = ListenerNames(values, hostName: ProcessEnvironment.hostName)
        files.subject = CertificateSubject(
            names: { names.current { ((try? System.interfaceAddresses()) ?? []).compactMap(\.ipAddress) } },
            now: { RegistryClock.system.unixMilliseconds() / 1_000 })
        return files
    }
}

/// The names and addresses by which clients can reach the listeners of this node.
struct ListenerNames: Sendable {
    /// The most interface addresses in a certificate, which is sent in every handshake.
    static let maxInterfaceAddresses: Int = 64

    private var fixed: CertificateNames = CertificateNames()
    private let hasWildcardListener: Bool

    init(_ values: SettingValues, hostName: String) {
        let node: String = values.value(RuntimeSettings.node) ?? hostName
        let extra: [String] = values.list(HTTPSettings.tlsNames)
        let hosts: [String] = ["http", "etcd", "dns-tls", "dns-https", "advertise"].flatMap { values.endpoints($0) }
            .map { String($0.host.prefix { $0 != "%" }) }
        let wildcards: Set<String> = ["0.0.0.0", "::"]
        hasWildcardListener = hosts.contains(where: wildcards.contains)
        let all: [String] = Set(
            ([node, hostName, "localhost", "127.0.0.1", "::1"] + hosts + extra).map { $0.lowercased() }
        )
        .subtracting(wildcards).sorted()
        fixed.commonName = node
        fixed.addresses = all.filter { IPAddress(text: $0) != nil }
        fixed.dnsNames = all.filter { IPAddress(text: $0) == nil && ValueParser.certificateName.read($0) != nil }
    }

    /// - Parameter interfaces: Returns the machine's IP addresses. It is called only if a listener is on all of them.
    func current(interfaces: () -> [String]) -> CertificateNames {
        guard hasWildcardListener else { return fixed }
        // Every container adds an interface with a link-local address.
        let others: [String] = interfaces().filter { !$0.hasPrefix("fe80:") && !fixed.addresses.contains($0) }
        var names: CertificateNames = fixed
        names.addresses += Set(others.prefix(Self.maxInterfaceAddresses)).sorted()
        return names
    }
}

extension ValueParser where Value == String {
    static let certificateName = ValueParser(
        noun: "a host name or an IP address", example: "a name such as regdns.example.com or *.example.com"
    ) { text in
        let labels: [Substring] = text.trimmingPrefix("*.").split(separator: ".", omittingEmptySubsequences: false)
        let isName: Bool = labels.allSatisfy { label in
            (1...63).contains(label.count)
                && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
        }
        return isName && text.count <= 253 || IPAddress(text: text) != nil ? text : nil
    }
}

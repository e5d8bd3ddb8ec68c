import Files
package import TLS

/// A server certificate that a node has issued to itself with the cluster's CA.
///
/// It exists only in memory, with its key, so a node starts with a current one however long it was off.
struct IssuedCertificate: Sendable {
    static let lifetimeSeconds: Int64 = 90 * 86_400
    static let renewalAgeSeconds: Int64 = 60 * 86_400
    /// How far the clock of a client may be behind.
    static let backdatingSeconds: Int64 = 3_600

    private let authority: CertificateAuthority
    /// In Unix seconds.
    private let time: Int64
    let names: CertificateNames
    let material: TLSMaterial

    /// - Parameter files: The CA's certificate and key, and the CAs of the clients.
    init(from files: TLSMaterial, names: CertificateNames, now: Int64) throws(TLSMaterialError) {
        let authority = try CertificateAuthority(certificates: files.certificate ?? [], key: files.key ?? [])
        try self.init(authority, clientAuthorities: files.authorities, names: names, now: now)
    }

    private init(
        _ authority: CertificateAuthority, clientAuthorities: [UInt8]?, names: CertificateNames, now: Int64
    ) throws(TLSMaterialError) {
        var material: TLSMaterial = try authority.issue(
            for: names, validity: now - Self.backdatingSeconds...now + Self.lifetimeSeconds)
        material.authorities = clientAuthorities
        self.authority = authority
        self.names = names
        self.material = material
        time = now
    }

    /// Whether the certificate is old, or the clock has been set back so far that clients may reject it.
    func isDue(at now: Int64) -> Bool {
        now >= time + Self.renewalAgeSeconds || now < time - Self.backdatingSeconds / 2
    }

    func renewed(names: CertificateNames, now: Int64) throws(TLSMaterialError) -> IssuedCertificate {
        try IssuedCertificate(authority, clientAuthorities: material.authorities, names: names, now: now)
    }
}

/// What a node's own certificates are issued for.
package struct CertificateSubject: Sendable {
    /// Returns the node's current names and addresses.
    let names: @Sendable () -> CertificateNames
    /// Returns the time in Unix seconds.
    let now: @Sendable () -> Int64

    package init(names: @escaping @Sendable () -> CertificateNames, now: @escaping @Sendable () -> Int64) {
        self.names = names
        self.now = now
    }
}

extension CertificateFiles {
    /// Returns the chain that a server with these files would present now, or nil if they have no certificate.
    package func serverChain() throws(UserError) -> CertificateBundle? {
        var watched = WatchedFiles()
        return try load(&watched).material.certificate.flatMap(CertificateBundle.init)
    }

    /// Reads the files and, if they are those of a CA, issues a certificate.
    func load(_ watched: inout WatchedFiles) throws(UserError) -> (material: TLSMaterial, issued: IssuedCertificate?) {
        let material: TLSMaterial = try read(&watched)
        guard let subject else { return (material, nil) }
        do {
            let issued = try IssuedCertificate(from: material, names: subject.names(), now: subject.now())
            return (issued.material, issued)
        } catch {
            throw self.error(error)
        }
    }
}

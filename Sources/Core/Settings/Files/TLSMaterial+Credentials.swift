import Basics
package import TLS

extension TLSMaterial {
    /// Returns the certificate and each CA of the bundle.
    ///
    /// An expired CA is reported for another notice period, and after that only if no CA of the bundle outlasts it.
    /// Public bundles often retain expired CAs that nothing depends on.
    ///
    /// - Parameters:
    ///   - certificate: Where the certificate is configured, such as a flag and its file.
    ///   - bundle: The same for the CAs.
    package func credentials(certificate: String, bundle: String) throws(TLSMaterialError) -> [ExpiringCredential] {
        let authorities: [(name: String?, expiry: Int64)] = try authorityExpiries
        let last: Int64? = authorities.map(\.expiry).max()
        let first: [UInt8]? = self.certificate.flatMap(CertificateBundle.init)?.parts.first
        let leafExpiry: Int64? = try TLSMaterial(certificate: first).certificateExpiry
        let own: ExpiringCredential? = try certificateExpiry.map { expiry in
            let text: String = expiry < leafExpiry ?? expiry ? "a CA's certificate in \(certificate)" : certificate
            return ExpiringCredential(.certificate, .text(text), expiry: expiry)
        }
        return [own].compactMap(\.self)
            + authorities.map { name, expiry in
                let text: String = "\(name.map { "the CA \(PlainText.quoted($0))" } ?? "a CA") in \(bundle)"
                var credential = ExpiringCredential(.authority, .text(text), expiry: expiry)
                let notice: Int64 = ExpiringCredential.certificateNotice
                if expiry != last { credential.reportedDuring = (expiry - notice)...(expiry + notice) }
                return credential
            }
    }
}

extension CertificateFiles {
    /// Returns the certificate and the CAs in `material`, which was read from these files.
    package func credentials(in material: TLSMaterial) throws(TLSMaterialError) -> [ExpiringCredential] {
        func name(_ file: File?) -> String {
            guard let file else { return "TLS" }
            // The position in a configuration file would interrupt the sentence.
            return "\(file.location.split(separator: ": ").last ?? "") \(file.path)"
        }
        guard subject != nil, let chain = material.certificate.flatMap(CertificateBundle.init)?.parts else {
            return try material.credentials(certificate: name(certificate), bundle: name(authorities))
        }
        // An issued certificate is followed by the CA's bundle.
        let own = TLSMaterial(authorities: chain.others, certificate: chain.first)
        return try own.credentials(certificate: "this node's own certificate", bundle: name(certificate))
            + TLSMaterial(authorities: material.authorities).credentials(certificate: "", bundle: name(authorities))
    }
}

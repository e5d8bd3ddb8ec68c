package import Files
package import TLS

/// The PEM files configured for a TLS client or server: CA bundle, certificate and private key.
package struct CertificateFiles: Sendable {
    /// A file path, and the flag or variable that configured it, for error messages.
    package struct File: Sendable {
        package let location: String
        package let path: String
        /// The PEM text, if it is only a part of the file and has been read already.
        let content: [UInt8]?

        package init(location: String, path: String, content: [UInt8]? = nil) {
            self.location = location
            self.path = path
            self.content = content
        }

        package init?(_ setting: Setting<String>, _ values: SettingValues) {
            guard let path = values.value(setting) else { return nil }
            self.init(location: values.location(of: setting.spec.name), path: path)
        }
    }

    package let authorities: File?
    package let certificate: File?
    package let key: File?
    /// If set, `certificate` and `key` are those of a CA, with which `ReloadableTLS` issues the certificate to use.
    package var subject: CertificateSubject?
    /// Whether the system's CAs count besides `authorities`.
    package var addsSystemAuthorities: Bool = false

    /// The maximum file size, which is far above that of any real certificate bundle.
    private static let maxFileBytes = 4 << 20

    package init(
        _ values: SettingValues, authorities: Setting<String>, certificate: Setting<String>, key: Setting<String>
    ) throws(UserError) {
        try self.init(
            authorities: File(authorities, values), certificate: File(certificate, values), key: File(key, values),
            flags: ("--\(certificate.spec.name)", "--\(key.spec.name)"))
    }

    /// Throws unless the certificate and key are either both given or both omitted.
    ///
    /// - Parameter flags: The names of their flags, for error messages.
    package init(
        authorities: File?, certificate: File?, key: File?, flags: (certificate: String, key: String)
    ) throws(UserError) {
        self.authorities = authorities
        self.certificate = certificate
        self.key = key
        if let certificate, key == nil {
            throw UserError(
                what: "\(certificate.location) \(certificate.path)", why: "the certificate has no private key",
                remedy: "add \(flags.key)")
        }
        if let key, certificate == nil {
            throw UserError(
                what: "\(key.location) \(key.path)", why: "the private key has no certificate",
                remedy: "add \(flags.certificate)")
        }
    }

    /// The first configured file, or nil if there is none.
    package var first: File? { authorities ?? certificate ?? key }

    /// Reads the files and tracks them in `watched`.
    package func read(_ watched: inout WatchedFiles) throws(UserError) -> TLSMaterial {
        var material = TLSMaterial(
            authorities: try Self.read(authorities, &watched), certificate: try Self.read(certificate, &watched),
            key: try Self.read(key, &watched))
        material.addsSystemAuthorities = addsSystemAuthorities
        return material
    }

    private static func read(_ file: File?, _ watched: inout WatchedFiles) throws(UserError) -> [UInt8]? {
        guard let file else { return nil }
        if let content = file.content { return content }
        do {
            // Text around the PEM blocks, such as a subject name, may be in any encoding.
            return try TextDecoder.decode(watched.read(file.path, maxBytes: maxFileBytes), invalidBytes: .keep)
        } catch {
            throw UserError(
                what: "\(file.location) \(file.path)", why: error.why, remedy: "specify a readable PEM file")
        }
    }

    /// Reads the files and returns a TLS configuration for an HTTP/1.1 client.
    package func clientTLS() throws(UserError) -> ClientTLS {
        var watched = WatchedFiles()
        let material = try read(&watched)
        do {
            return try ClientTLS(material, protocols: ["http/1.1"])
        } catch {
            throw self.error(error)
        }
    }

    /// Converts an error in a file's content to one that names the file and its setting.
    package func error(_ error: TLSMaterialError) -> UserError {
        let file =
            switch error.part {
            case .authorities: authorities
            case .certificate: certificate
            case .key: key
            }
        return UserError(
            what: file.map { "\($0.location) \($0.path)" } ?? "TLS", why: error.why,
            remedy: "expected \(error.expected)")
    }
}

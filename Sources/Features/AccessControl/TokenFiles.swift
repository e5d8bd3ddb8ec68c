import Cryptography
import Files
package import Settings

/// The files with the keys that verify JWTs.
package struct TokenFiles: Sendable {
    private let secrets: [SecretFile]
    private let keys: CertificateFiles.File?
    /// Whether tokens may be written as `jwt.TOKEN`, as in Amalgam8's manual. This is enabled when the secret comes
    /// from Amalgam8's variable.
    let allowsPrefix: Bool
    let requirements: ClaimRequirements

    private static let maxFileBytes = 1 << 20

    package init(_ values: SettingValues) throws(UserError) {
        secrets = SecretFile.all(AccessSettings.jwtSecretFile, values)
        keys = CertificateFiles.File(AccessSettings.jwtKeyFile, values)
        allowsPrefix = values.isFromDropInVariable(AccessSettings.jwtSecretFile.spec)
        requirements = ClaimRequirements(
            issuer: values.value(AccessSettings.jwtIssuer), audiences: values.list(AccessSettings.jwtAudience))
        guard !secrets.isEmpty || keys != nil else {
            throw UserError(
                what: values.location(of: "auth") + " jwt", why: "no key is configured to verify tokens",
                remedy: "add --jwt-secret-file or --jwt-key-file")
        }
        guard secrets.count <= TokenKeys.maxKeys else {
            throw UserError(
                what: values.location(of: AccessSettings.jwtSecretFile.spec.name), why: "names \(secrets.count) files",
                remedy: "use at most \(TokenKeys.maxKeys)")
        }
        _ = try read()
    }

    /// Reads the keys from their files.
    package func read() throws(UserError) -> TokenKeys {
        let shared = try secrets.map { file throws(UserError) in TokenKey(secret: SecretBytes(try file.read())) }
        return TokenKeys(shared + (try keys.map(Self.read)?.keys ?? []))
    }

    private static func read(_ file: CertificateFiles.File) throws(UserError) -> TokenKeys {
        let expected: String
        let why: String
        do {
            return try TokenKeys(file: TextFile.utf8(file.path, maxBytes: maxFileBytes, invalidBytes: .keep))
        } catch let error as TokenKeyError {
            (why, expected) = (error.why, error.expected)
        } catch {
            (why, expected) = (
                (error as? TextFile.ReadError)?.why ?? "cannot be read", "a readable PEM or JWKS file"
            )
        }
        throw UserError(what: "\(file.location) \(file.path)", why: why, remedy: "expected \(expected)")
    }
}

package import APISupport
package import Cryptography
import JSON

/// Issues JSON Web Tokens that ``TokenKeys`` accepts.
package struct TokenSigner: Sendable {
    private let algorithm: String
    private let sign: @Sendable ([UInt8]) throws(CryptographyError) -> [UInt8]

    /// Signs with a shared secret (HS256). Returns nil for a public key, which cannot sign.
    package init?(_ key: TokenKey) {
        guard let secret = key.sharedSecret else { return nil }
        algorithm = key.algorithm
        sign = { HashFunction.sha256.authenticationCode(of: $0, key: secret).bytes }
    }

    /// Signs with an unencrypted private key in PEM format. The type of the key determines the algorithm.
    package init(privateKeyPEM pem: [UInt8]) throws(TokenKeyError) {
        guard let key = try? PrivateKey(pem: pem) else {
            throw TokenKeyError(
                why: "does not contain a usable private key",
                expected: "an unencrypted RSA, P-256, P-384 or Ed25519 private key in PEM format")
        }
        algorithm = try TokenKey(key.publicKey).algorithm
        sign = { message throws(CryptographyError) in try key.signature(of: message) }
    }

    /// Returns a token in compact form (RFC 7515 §7.1).
    ///
    /// - Parameters:
    ///   - expiry: the `exp` claim in seconds since 1970; nil omits it, so the token never expires.
    ///   - requirements: supplies the `iss` and `aud` claims.
    ///   - origin: the holder and the issue time; nil omits them, as in the tokens of releases up to 0.3.0.
    package func token(
        namespace: String, expiry: Int64?, meeting requirements: ClaimRequirements, scope: TokenScope? = nil,
        origin: TokenOrigin? = nil
    ) throws(CryptographyError) -> String {
        var header: [(String, JSONValue)] = [("alg", .string(algorithm)), ("typ", .string("JWT"))]
        var claims: [(String, JSONValue)] = [("namespace", .string(namespace))] + requirements.claims
        if let expiry { claims.append(("exp", .number(String(expiry)))) }
        claims += origin?.makeClaims() ?? []
        if let scope {
            let name: String = scope.isSitePeer ? ScopeClaim.sitePeerName : ScopeClaim.name
            header += [("crit", ScopeClaim.extensions(name)), (name, .bool(true))]
            if !scope.isSitePeer { claims.append((name, ScopeClaim.value(of: scope))) }
        }
        let message = [header, claims].map { Base64URL.encode(JSONValue.object($0).serialized()) }
            .joined(separator: ".")
        return try message + "." + Base64URL.encode(sign(Array(message.utf8)))
    }
}

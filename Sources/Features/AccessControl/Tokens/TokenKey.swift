package import Cryptography

/// A key that verifies tokens with one fixed algorithm. A token's `alg` header cannot change the algorithm (RFC 8725
/// §3.1).
package struct TokenKey: Sendable {
    private enum Material: Sendable {
        case shared(SecretBytes)
        case issuerKey(PublicKey)
    }

    /// The key ID (`kid`), if the key has one.
    package let id: String?
    private let material: Material

    /// Creates an HS256 key from a shared secret, which must not be empty.
    package init(secret: SecretBytes, id: String? = nil) {
        self.id = id
        material = .shared(secret)
    }

    /// Creates a key from the issuer's public key.
    package init(_ key: PublicKey, id: String? = nil) throws(TokenKeyError) {
        // RFC 7518 §3.3.
        guard key.algorithm != .rsaSHA256 || key.bits >= 2_048 else {
            throw TokenKeyError(
                why: "the RSA key has only \(key.bits) bits", expected: "an RSA key of 2,048 bits or more")
        }
        self.id = id
        material = .issuerKey(key)
    }

    /// The key's algorithm, as named in the `alg` header (RFC 7518 §3.1, RFC 8037 §3.1).
    package var algorithm: String {
        switch material {
        case .shared: "HS256"
        case .issuerKey(let key):
            switch key.algorithm {
            case .rsaSHA256: "RS256"
            case .ecdsaP256SHA256: "ES256"
            case .ecdsaP384SHA384: "ES384"
            case .ed25519: "EdDSA"
            }
        }
    }

    /// The length of the shared secret in bytes, or nil for a public key.
    package var sharedSecretLength: Int? { sharedSecret?.count }

    /// Nil for a public key.
    var sharedSecret: SecretBytes? {
        if case .shared(let secret) = material { return secret }
        return nil
    }

    /// The DER encoding of a public key, which is the same for PEM and JWKS. Nil for a shared secret.
    var publicKeyBytes: [UInt8]? {
        if case .issuerKey(let key) = material { return key.parts.der }
        return nil
    }

    func isSignature(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        switch material {
        case .shared(let secret):
            HashFunction.sha256.authenticationCode(of: message, key: secret) == SecretBytes(signature)
        case .issuerKey(let key): key.isSignature(signature, of: message)
        }
    }
}

/// The reason why a key or key file cannot be used for tokens.
package struct TokenKeyError: Error, Hashable, Sendable {
    package let why: String
    package let expected: String

    package init(why: String, expected: String) {
        self.why = why
        self.expected = expected
    }
}

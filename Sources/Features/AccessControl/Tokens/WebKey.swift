import Cryptography
import JSON
import RegistryStore

/// One JSON web key in a key set (RFC 7517 §4).
struct WebKey {
    private let fields: TokenObject
    /// The key's 1-based position in the set, for error messages.
    private let number: Int

    init(_ fields: TokenObject, number: Int) {
        self.fields = fields
        self.number = number
    }

    /// The verification key, or nil if its type or use is not supported. Such keys must be ignored rather than rejected
    /// (RFC 7517 §5).
    var key: TokenKey? {
        get throws(TokenKeyError) {
            guard isForSignatures else { return nil }
            let id = fields["kid"]?.stringValue
            switch (fields["kty"]?.stringValue, fields["crv"]?.stringValue) {
            case ("oct", _) where allows(algorithm: "HS256"):
                let secret = try decodedField("k")
                guard !secret.isEmpty else { throw invalidField("\"k\" field") }
                return TokenKey(secret: SecretBytes(secret), id: id)
            case ("RSA", _) where allows(algorithm: "RS256"):
                return try key(.rsa(modulus: decodedField("n"), exponent: decodedField("e")), id)
            case ("EC", "P-256") where allows(algorithm: "ES256"): return try key(.p256(point(32)), id)
            case ("EC", "P-384") where allows(algorithm: "ES384"): return try key(.p384(point(48)), id)
            case ("OKP", "Ed25519") where allows(algorithm: "EdDSA"):
                return try key(.ed25519(decodedField("x", count: 32)), id)
            default: return nil
            }
        }
    }

    private var isForSignatures: Bool {
        let operations = fields["key_ops"]?.arrayValue?.map(\.stringValue)
        return [nil, "sig"].contains(fields["use"]?.stringValue) && operations?.contains("verify") ?? true
    }

    /// Whether the key's `alg` field is absent or names this algorithm.
    private func allows(algorithm: String) -> Bool { [nil, algorithm].contains(fields["alg"]?.stringValue) }

    private func key(_ parts: PublicKeyParts, _ id: String?) throws(TokenKeyError) -> TokenKey {
        guard let key = try? PublicKey(parts) else { throw invalidField("value") }
        return try TokenKey(key, id: id)
    }

    /// Returns an elliptic curve point: the x and y coordinates, of `count` bytes each.
    private func point(_ count: Int) throws(TokenKeyError) -> [UInt8] {
        try decodedField("x", count: count) + decodedField("y", count: count)
    }

    private func decodedField(_ name: String, count: Int? = nil) throws(TokenKeyError) -> [UInt8] {
        guard let bytes = fields[name]?.stringValue.flatMap({ Base64URL.decode($0.utf8) }),
            count == nil || bytes.count == count
        else { throw invalidField("\"\(name)\" field") }
        return bytes
    }

    private func invalidField(_ name: String) -> TokenKeyError {
        TokenKeyError(why: "key \(number) has an invalid \(name)", expected: "keys in the format of RFC 7518")
    }
}

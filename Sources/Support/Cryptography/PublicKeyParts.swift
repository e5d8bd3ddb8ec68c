/// A signature algorithm: DNSSEC algorithms 8, 13, 14 and 15, which JWT calls RS256, ES256, ES384 and EdDSA.
///
/// Each key has exactly one algorithm, which prevents algorithm confusion attacks.
package enum SignatureAlgorithm: Sendable, CaseIterable {
    /// RSA with PKCS #1 v1.5 padding.
    case rsaSHA256
    case ecdsaP256SHA256, ecdsaP384SHA384, ed25519

    /// The length in bytes of one coordinate, which is also half a signature. Nil for RSA, whose signatures are as long
    /// as the modulus.
    var coordinateBytes: Int? {
        switch self {
        case .rsaSHA256: nil
        case .ecdsaP256SHA256, .ed25519: 32
        case .ecdsaP384SHA384: 48
        }
    }

    /// The DER-encoded object identifier of the ECDSA curve. Empty for other algorithms.
    var curve: [UInt8] {
        switch self {
        case .ecdsaP256SHA256: [0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07]
        case .ecdsaP384SHA384: [0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22]
        case .rsaSHA256, .ed25519: []
        }
    }
}

/// The components of a public key, as found in DNSKEY records and JSON web keys. Numbers are big-endian.
package enum PublicKeyParts: Hashable, Sendable {
    case rsa(modulus: [UInt8], exponent: [UInt8])
    /// The x and y coordinates, 32 bytes each.
    case p256([UInt8])
    /// The x and y coordinates, 48 bytes each.
    case p384([UInt8])
    /// The raw 32-byte key.
    case ed25519([UInt8])

    /// The key encoded as a SubjectPublicKeyInfo (RFC 5280 §4.1, RFC 3279, RFC 5480, RFC 8410).
    package var der: [UInt8] {
        switch self {
        case .rsa(let modulus, let exponent):
            var key = DERWriter(capacity: modulus.count + exponent.count + 32)
            key.prepend(.sequence) {
                $0.prepend(integer: exponent)
                $0.prepend(integer: modulus)
            }
            // The object identifier rsaEncryption (1.2.840.113549.1.1.1), followed by NULL parameters.
            let type: [UInt8] = [0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x01, 0x05, 0x00]
            return Self.info(type, key.finish())
        // The leading 4 marks an uncompressed point.
        case .p256(let point): return Self.info(Self.ecKey + SignatureAlgorithm.ecdsaP256SHA256.curve, [4] + point)
        case .p384(let point): return Self.info(Self.ecKey + SignatureAlgorithm.ecdsaP384SHA384.curve, [4] + point)
        // The object identifier id-Ed25519 (1.3.101.112).
        case .ed25519(let bytes): return Self.info([0x06, 0x03, 0x2b, 0x65, 0x70], bytes)
        }
    }

    /// The object identifier id-ecPublicKey (1.2.840.10045.2.1).
    private static let ecKey: [UInt8] = [0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01]

    /// Builds a SubjectPublicKeyInfo. `type` is the content of its AlgorithmIdentifier.
    private static func info(_ type: [UInt8], _ key: [UInt8]) -> [UInt8] {
        var info = DERWriter(capacity: type.count + key.count + 32)
        info.prepend(.sequence) {
            // The leading 0 is the BIT STRING's count of unused bits.
            $0.prepend(.bitString) { $0.prepend([0] + key) }
            $0.prepend(.sequence) { $0.prepend(type) }
        }
        return info.finish()
    }
}

/// The components of a private key, as found in DNSSEC key files and JSON web keys. Numbers are big-endian.
package enum PrivateKeyParts: Hashable, Sendable {
    /// The numbers of RFC 8017 §3.2, in this order: n, e, d, p, q, dP, dQ, qInv.
    case rsa([SecretBytes])
    case p256(SecretBytes)
    case p384(SecretBytes)
    case ed25519(SecretBytes)
}

import COpenSSL

// SAFETY (whole file): each context is freed by the function that creates it. A key lives as long as its `KeyHandle`,
// which `self` retains. Every length is that of the accompanying array.

/// A public key for verifying signatures.
package struct PublicKey: Sendable {
    package let algorithm: SignatureAlgorithm
    private let handle: KeyHandle

    fileprivate init(_ handle: KeyHandle) throws(CryptographyError) {
        guard let algorithm = handle.signatureAlgorithm else {
            throw .unsuitable(expected: "an RSA (1,024 bits or more), P-256, P-384 or Ed25519 key")
        }
        self.algorithm = algorithm
        self.handle = handle
    }

    package init(_ parts: PublicKeyParts) throws(CryptographyError) { try self.init(KeyHandle(der: parts.der)) }

    /// Parses a PEM block that starts with `-----BEGIN PUBLIC KEY-----`.
    package init(pem: [UInt8]) throws(CryptographyError) {
        ERR_clear_error()
        // SAFETY: a memory BIO borrows its buffer, so it must not outlive the closure.
        let key = unsafe pem.withUnsafeBytes { pem in
            let source = unsafe BIO_new_mem_buf(pem.baseAddress, Int32(clamping: pem.count))
            defer { unsafe BIO_free(source) }
            return unsafe source.flatMap { unsafe PEM_read_bio_PUBKEY($0, nil, copenssl_no_password, nil) }
        }
        try self.init(unsafe KeyHandle(owning: key))
    }

    /// The key size in bits: the length of the RSA modulus or the size of the curve.
    package var bits: Int { Int(unsafe EVP_PKEY_get_bits(handle.pointer)) }

    package var parts: PublicKeyParts {
        func point(_ width: Int) -> [UInt8] {
            [OSSL_PKEY_PARAM_EC_PUB_X, OSSL_PKEY_PARAM_EC_PUB_Y].flatMap { handle.number($0, byteCount: width) }
        }
        return switch algorithm {
        case .rsaSHA256:
            .rsa(modulus: handle.number(OSSL_PKEY_PARAM_RSA_N), exponent: handle.number(OSSL_PKEY_PARAM_RSA_E))
        case .ecdsaP256SHA256: .p256(point(32))
        case .ecdsaP384SHA384: .p384(point(48))
        case .ed25519: .ed25519(handle.rawPublicKey)
        }
    }

    /// Returns whether `signature` is a valid signature of `message` for this key.
    ///
    /// - Parameter signature: For ECDSA, r and s concatenated, as in RFC 6605 and RFC 7518.
    package func isSignature(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        var signature = signature
        if !algorithm.curve.isEmpty, let width = algorithm.coordinateBytes {
            guard signature.count == 2 * width else { return false }
            var numbers = DERWriter(capacity: signature.count + 16)
            numbers.prepend(.sequence) {
                $0.prepend(integer: signature[width...])
                $0.prepend(integer: signature[..<width])
            }
            signature = numbers.finish()
        }
        let context = unsafe EVP_MD_CTX_new()
        defer {
            unsafe EVP_MD_CTX_free(context)
            ERR_clear_error()
        }
        return unsafe EVP_DigestVerifyInit(context, nil, algorithm.hash?.algorithm.pointer, nil, handle.pointer) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }
}

/// A private key for creating signatures.
package struct PrivateKey: Sendable {
    package let publicKey: PublicKey
    private let handle: KeyHandle

    private init(_ handle: KeyHandle) throws(CryptographyError) {
        publicKey = try PublicKey(handle)
        self.handle = handle
    }

    package init(_ parts: PrivateKeyParts) throws(CryptographyError) {
        switch parts {
        case .rsa(let numbers):
            guard numbers.count == 8 else { throw .unsuitable(expected: "the eight numbers of an RSA key") }
            try self.init(
                privateKind: EVP_PKEY_RSA, capacity: numbers.reduce(64) { $0 + $1.count + 8 }
            ) { key in
                for number in numbers.reversed() { unsafe number.withBytes { unsafe key.prepend(integer: $0) } }
                // The version field of RSAPrivateKey (RFC 8017 §A.1.2).
                key.prepend(integer: [0])
            }
        case .p256(let number): try self.init(.ecdsaP256SHA256, number)
        case .p384(let number): try self.init(.ecdsaP384SHA384, number)
        case .ed25519(let bytes):
            try self.init(
                unsafe bytes.withBytes { bytes throws(CryptographyError) in
                    let start = unsafe bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
                    return try unsafe KeyHandle(
                        owning: EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, start, bytes.count))
                })
        }
    }

    /// Creates an ECDSA key from its private scalar. The public key is derived from it.
    private init(_ algorithm: SignatureAlgorithm, _ number: SecretBytes) throws(CryptographyError) {
        guard number.count == algorithm.coordinateBytes else {
            throw .unsuitable(expected: "a key of \(algorithm.coordinateBytes ?? 0) bytes")
        }
        // The ECPrivateKey structure of RFC 5915 §3.
        try self.init(privateKind: EVP_PKEY_EC, capacity: 128) { key in
            key.prepend(.first) { $0.prepend(algorithm.curve) }
            key.prepend(.octetString) { key in unsafe number.withBytes { unsafe key.prepend($0) } }
            key.prepend(integer: [1])
        }
        let context = unsafe EVP_PKEY_CTX_new(handle.pointer, nil)
        defer { unsafe EVP_PKEY_CTX_free(context) }
        // Parsing accepts any scalar, even 0, so check its range.
        guard unsafe EVP_PKEY_private_check(context) == 1 else {
            ERR_clear_error()
            throw .unsuitable(expected: "a number between 1 and the order of the curve")
        }
    }

    private init(
        privateKind kind: Int32, capacity: Int, _ content: (inout DERWriter) -> Void
    ) throws(CryptographyError) {
        var writer = DERWriter(capacity: capacity)
        writer.prepend(.sequence, content)
        var der = writer.finish()
        defer { unsafe OPENSSL_cleanse(&der, der.count) }
        try self.init(KeyHandle(der: der, privateKind: kind))
    }

    /// Parses an unencrypted PEM block: `-----BEGIN PRIVATE KEY-----` or an older algorithm-specific form.
    package init(pem: [UInt8]) throws(CryptographyError) {
        ERR_clear_error()
        try self.init(unsafe KeyHandle(owning: copenssl_private_key(pem, Int32(clamping: pem.count))))
    }

    /// Signs `message`. The signature is in the format that `PublicKey.isSignature` accepts.
    ///
    /// - Parameter rsaHash: The digest for an RSA key. `PublicKey.isSignature` accepts only SHA-256; the others are for
    ///   DNSSEC algorithms 5, 7 and 10.
    package func signature(of message: [UInt8], rsaHash: HashFunction = .sha256) throws(CryptographyError) -> [UInt8] {
        ERR_clear_error()
        let algorithm = publicKey.algorithm
        let hash = algorithm == .rsaSHA256 ? rsaHash : algorithm.hash
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        var count = Int(unsafe EVP_PKEY_get_size(handle.pointer))
        var signature = [UInt8](repeating: 0, count: count)
        guard unsafe EVP_DigestSignInit(context, nil, hash?.algorithm.pointer, nil, handle.pointer) == 1,
            unsafe EVP_DigestSign(context, &signature, &count, message, message.count) == 1
        else { throw .library() }
        signature.removeSubrange(count...)
        guard !algorithm.curve.isEmpty, let width = algorithm.coordinateBytes else { return signature }
        // OpenSSL returns an ECDSA signature as DER. Convert it to fixed-width r and s.
        let numbers = unsafe signature.withUnsafeBufferPointer { der in
            var cursor = der.baseAddress
            return unsafe d2i_ECDSA_SIG(nil, &cursor, der.count)
        }
        guard let numbers = unsafe numbers else { throw .library() }
        defer { unsafe ECDSA_SIG_free(numbers) }
        return unsafe KeyHandle.bytes(of: ECDSA_SIG_get0_r(numbers), count: width)
            + KeyHandle.bytes(of: ECDSA_SIG_get0_s(numbers), count: width)
    }
}

extension SignatureAlgorithm {
    /// The digest applied before signing. Nil for Ed25519, which hashes internally.
    fileprivate var hash: HashFunction? {
        switch self {
        case .rsaSHA256, .ecdsaP256SHA256: .sha256
        case .ecdsaP384SHA384: .sha384
        case .ed25519: nil
        }
    }
}

extension KeyHandle {
    /// The signature algorithm for this key, or nil if its type or size is not supported.
    fileprivate var signatureAlgorithm: SignatureAlgorithm? {
        switch unsafe EVP_PKEY_get_base_id(pointer) {
        case EVP_PKEY_RSA: return unsafe EVP_PKEY_get_bits(pointer) >= 1_024 ? .rsaSHA256 : nil
        case EVP_PKEY_ED25519: return .ed25519
        case EVP_PKEY_EC:
            var name = [CChar](repeating: 0, count: 64)
            guard unsafe EVP_PKEY_get_group_name(pointer, &name, name.count, nil) == 1 else { return nil }
            switch name.prefix(while: { $0 != 0 }).map({ UInt8(bitPattern: $0) }) {
            case Array("prime256v1".utf8): return .ecdsaP256SHA256
            case Array("secp384r1".utf8): return .ecdsaP384SHA384
            default: return nil
            }
        default: return nil
        }
    }

    /// Returns a key parameter as a big-endian number, padded to `count` bytes if `count` is given.
    fileprivate func number(_ name: String, byteCount count: Int? = nil) -> [UInt8] {
        var number: OpaquePointer?
        defer { unsafe BN_free(number) }
        guard unsafe EVP_PKEY_get_bn_param(pointer, name, &number) == 1 else { return [] }
        return unsafe Self.bytes(of: number, count: count ?? (Int(BN_num_bits(number)) + 7) / 8)
    }

    @unsafe fileprivate static func bytes(of number: OpaquePointer?, count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        return unsafe BN_bn2binpad(number, &bytes, Int32(count)) == Int32(count) ? bytes : []
    }
}

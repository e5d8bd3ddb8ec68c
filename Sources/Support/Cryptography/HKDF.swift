import COpenSSL

// SAFETY (whole file): the context is created, used and freed within `derive`. OpenSSL copies its inputs and writes no
// more than the buffer length it is given.

/// The HMAC-based key derivation function (RFC 5869).
package struct HKDF: Sendable {
    private let hash: HashFunction

    package init(_ hash: HashFunction = .sha256) { self.hash = hash }

    /// Extracts a pseudorandom key from `secret`. An empty salt is the same as no salt.
    package func extract(_ secret: SecretBytes, salt: [UInt8] = []) throws(CryptographyError) -> SecretBytes {
        try derive(EVP_KDF_HKDF_MODE_EXTRACT_ONLY, secret, salt: salt, info: [], count: hash.digestByteCount)
    }

    /// Expands a pseudorandom key to `count` bytes. `info` is limited to 1,024 bytes.
    package func expand(_ key: SecretBytes, info: [UInt8], count: Int) throws(CryptographyError) -> SecretBytes {
        try derive(EVP_KDF_HKDF_MODE_EXPAND_ONLY, key, salt: [], info: info, count: count)
    }

    /// Derives a key of `count` bytes by extracting and then expanding.
    package func key(
        of secret: SecretBytes, salt: [UInt8], info: [UInt8], count: Int
    ) throws(CryptographyError) -> SecretBytes {
        try derive(EVP_KDF_HKDF_MODE_EXTRACT_AND_EXPAND, secret, salt: salt, info: info, count: count)
    }

    private func derive(
        _ mode: Int32, _ secret: SecretBytes, salt: [UInt8], info: [UInt8], count: Int
    ) throws(CryptographyError) -> SecretBytes {
        guard (1...255 * hash.digestByteCount).contains(count), info.count <= 1_024 else {
            throw .unsuitable(
                expected: "1 to \(255 * hash.digestByteCount) bytes of output, and at most 1,024 bytes of info")
        }
        ERR_clear_error()
        let context = unsafe EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nil)
        defer { unsafe EVP_PKEY_CTX_free(context) }
        let isReady = unsafe secret.withBytes { secret in
            unsafe EVP_PKEY_derive_init(context) == 1 && EVP_PKEY_CTX_set_hkdf_mode(context, mode) == 1
                && EVP_PKEY_CTX_set_hkdf_md(context, hash.algorithm.pointer) == 1
                && (salt.isEmpty || EVP_PKEY_CTX_set1_hkdf_salt(context, salt, Int32(clamping: salt.count)) == 1)
                && EVP_PKEY_CTX_set1_hkdf_key(
                    context, secret.baseAddress?.assumingMemoryBound(to: UInt8.self), Int32(clamping: secret.count))
                    == 1
                && (info.isEmpty || EVP_PKEY_CTX_add1_hkdf_info(context, info, Int32(info.count)) == 1)
        }
        guard isReady else { throw .library() }
        return try unsafe SecretBytes(count: count) { key throws(CryptographyError) in
            var written = key.count
            let start = unsafe key.baseAddress?.assumingMemoryBound(to: UInt8.self)
            guard unsafe EVP_PKEY_derive(context, start, &written) == 1, written == count else { throw .library() }
        }
    }
}

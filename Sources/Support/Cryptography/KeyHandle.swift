import COpenSSL

// SAFETY (whole file):
// - `KeyHandle` is `@unchecked Sendable`: the key is immutable after `init`, and OpenSSL allows concurrent reads.
// - The handle is the key's only owner and frees it, at which point OpenSSL zeroes private key material.
// - Every length passed to OpenSSL is the length of the accompanying array.

/// Owns an OpenSSL EVP_PKEY.
@safe final class KeyHandle: @unchecked Sendable {
    let pointer: OpaquePointer

    /// Takes ownership of a key that OpenSSL has just returned. Throws if it is nil, which means that the call failed.
    @unsafe init(owning key: OpaquePointer?) throws(CryptographyError) {
        guard let key = unsafe key else {
            ERR_clear_error()
            throw .unsuitable(expected: "a valid key")
        }
        unsafe pointer = key
    }

    deinit { unsafe EVP_PKEY_free(pointer) }

    /// Parses DER: a SubjectPublicKeyInfo or, if `kind` is `EVP_PKEY_RSA` or `EVP_PKEY_EC`, a private key of that type.
    convenience init(der: [UInt8], privateKind kind: Int32? = nil) throws(CryptographyError) {
        ERR_clear_error()
        let key = unsafe der.withUnsafeBufferPointer { der in
            var cursor = der.baseAddress
            return unsafe kind.map { unsafe d2i_PrivateKey($0, nil, &cursor, der.count) }
                ?? d2i_PUBKEY(nil, &cursor, der.count)
        }
        try unsafe self.init(owning: key)
    }

    /// The raw Ed25519 or X25519 public key, or an empty array for other key types.
    var rawPublicKey: [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 32)
        var count = bytes.count
        let isDone = unsafe EVP_PKEY_get_raw_public_key(pointer, &bytes, &count) == 1
        return isDone ? bytes : []
    }
}

/// An X25519 private key for Diffie-Hellman key agreement (RFC 7748).
package struct X25519PrivateKey: Sendable {
    private let handle: KeyHandle

    /// Generates a random key.
    package init() {
        guard let key = try? X25519PrivateKey(SecretBytes([UInt8].random(count: 32))) else {
            preconditionFailure("out of memory while reading a key")
        }
        self = key
    }

    /// Creates a key from its 32 raw bytes.
    package init(_ bytes: SecretBytes) throws(CryptographyError) {
        guard bytes.count == 32 else { throw .unsuitable(expected: "a key of 32 bytes") }
        handle = try unsafe bytes.withBytes { bytes throws(CryptographyError) in
            try unsafe KeyHandle(
                owning: EVP_PKEY_new_raw_private_key(
                    EVP_PKEY_X25519, nil, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), bytes.count))
        }
    }

    /// The 32-byte public key to send to the peer.
    package var publicKey: [UInt8] { handle.rawPublicKey }

    /// Returns the 32-byte secret shared with the owner of `publicKey`.
    ///
    /// - Throws: If the key is invalid or of small order, which would make the secret predictable (RFC 7748 §6.1).
    package func sharedSecret(with publicKey: [UInt8]) throws(CryptographyError) -> SecretBytes {
        guard publicKey.count == 32 else { throw .unsuitable(expected: "a public key of 32 bytes") }
        let other = try unsafe KeyHandle(
            owning: EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, publicKey, publicKey.count))
        let context = unsafe EVP_PKEY_CTX_new(handle.pointer, nil)
        defer { unsafe EVP_PKEY_CTX_free(context) }
        return try unsafe SecretBytes(count: 32) { secret throws(CryptographyError) in
            var count = secret.count
            let start = unsafe secret.baseAddress?.assumingMemoryBound(to: UInt8.self)
            guard unsafe EVP_PKEY_derive_init(context) == 1,
                unsafe EVP_PKEY_derive_set_peer(context, other.pointer) == 1,
                unsafe EVP_PKEY_derive(context, start, &count) == 1
            else {
                ERR_clear_error()
                throw .unsuitable(expected: "a public key that is not of small order")
            }
        }
    }
}

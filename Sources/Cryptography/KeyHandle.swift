import COpenSSL

// SAFETY, for all of this file:
// - `KeyHandle` is `@unchecked Sendable`: nothing changes a key after `init`, and OpenSSL lets any thread read one.
// - It is its one owner, and frees it; OpenSSL overwrites private keys then.
// - Counts given to OpenSSL are those of the arrays that go with them.

/// A key as the library holds it.
@safe final class KeyHandle: @unchecked Sendable {
    let pointer: OpaquePointer

    /// Takes a key that a call has just made; nil says that it has failed.
    @unsafe init(owning key: OpaquePointer?) throws(CryptographyError) {
        guard let key = unsafe key else {
            ERR_clear_error()
            throw .unsuitable(expected: "a valid key")
        }
        unsafe pointer = key
    }

    deinit { unsafe EVP_PKEY_free(pointer) }

    /// From DER: a SubjectPublicKeyInfo, or a private key in the form of its kind (`EVP_PKEY_RSA`, `EVP_PKEY_EC`).
    convenience init(der: [UInt8], privateKind kind: Int32? = nil) throws(CryptographyError) {
        ERR_clear_error()
        let key = unsafe der.withUnsafeBufferPointer { der in
            var place = der.baseAddress
            return unsafe kind.map { unsafe d2i_PrivateKey($0, nil, &place, der.count) }
                ?? d2i_PUBKEY(nil, &place, der.count)
        }
        try unsafe self.init(owning: key)
    }

    /// The public key of Ed25519 or X25519.
    var rawPublicKey: [UInt8] {
        var octets = [UInt8](repeating: 0, count: 32)
        var count = octets.count
        let isDone = unsafe EVP_PKEY_get_raw_public_key(pointer, &octets, &count) == 1
        return isDone ? octets : []
    }
}

/// A private key of X25519 (RFC 7748), for a secret that two sides share without having sent it.
package struct X25519PrivateKey: Sendable {
    private let handle: KeyHandle

    /// A key that nobody else has.
    package init() {
        guard let key = try? X25519PrivateKey(SecretOctets([UInt8].random(count: 32))) else {
            preconditionFailure("out of memory while reading a key")
        }
        self = key
    }

    /// - Parameter octets: 32 of them.
    package init(_ octets: SecretOctets) throws(CryptographyError) {
        guard octets.count == 32 else { throw .unsuitable(expected: "a key of 32 bytes") }
        handle = try unsafe octets.withBytes { octets throws(CryptographyError) in
            try unsafe KeyHandle(
                owning: EVP_PKEY_new_raw_private_key(
                    EVP_PKEY_X25519, nil, octets.baseAddress?.assumingMemoryBound(to: UInt8.self), octets.count))
        }
    }

    /// 32 octets, for the other side.
    package var publicKey: [UInt8] { handle.rawPublicKey }

    /// 32 octets that the owner of the other key computes, too.
    ///
    /// - Throws: also for a key of small order, with which anybody could compute them (RFC 7748 §6.1).
    package func sharedSecret(with publicKey: [UInt8]) throws(CryptographyError) -> SecretOctets {
        guard publicKey.count == 32 else { throw .unsuitable(expected: "a public key of 32 bytes") }
        let other = try unsafe KeyHandle(
            owning: EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, publicKey, publicKey.count))
        let context = unsafe EVP_PKEY_CTX_new(handle.pointer, nil)
        defer { unsafe EVP_PKEY_CTX_free(context) }
        return try unsafe SecretOctets(count: 32) { secret throws(CryptographyError) in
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

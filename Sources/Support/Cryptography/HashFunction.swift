import COpenSSL

// SAFETY (whole file):
// - `Algorithm` is `@unchecked Sendable`: a fetched EVP_MD is immutable and thread-safe. It is never freed.
// - `RunningHash` is noncopyable, so its context has one owner and is freed exactly once.
// - Digests are written to buffers of the algorithm's digest length or of EVP_MAX_MD_SIZE bytes.

/// The hash functions of FIPS 180-4.
package enum HashFunction: Sendable, CaseIterable {
    /// Not collision-resistant. Use it only where a protocol requires it.
    case sha1
    case sha224, sha256, sha384, sha512

    /// The digest length in bytes.
    package var digestByteCount: Int {
        switch self {
        case .sha1: 20
        case .sha224: 28
        case .sha256: 32
        case .sha384: 48
        case .sha512: 64
        }
    }

    package func digest(_ message: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: digestByteCount)
        let isDone = unsafe EVP_Digest(message, message.count, &digest, nil, algorithm.pointer, nil) == 1
        precondition(isDone, "out of memory while computing a digest")
        return digest
    }

    /// Returns the HMAC of `message` (RFC 2104).
    package func authenticationCode(of message: [UInt8], key: SecretBytes) -> SecretBytes {
        unsafe SecretBytes(count: digestByteCount) { code in
            let written = unsafe key.withBytes { key in
                unsafe HMAC(
                    algorithm.pointer, key.baseAddress, Int32(key.count), message, message.count,
                    code.baseAddress?.assumingMemoryBound(to: UInt8.self), nil)
            }
            precondition(unsafe written != nil, "out of memory while computing an HMAC")
        }
    }

    /// An OpenSSL digest object. It is cached because fetching it costs more than hashing a short message.
    @safe struct Algorithm: @unchecked Sendable {
        let pointer: OpaquePointer

        init(_ name: String) {
            guard let found = unsafe EVP_MD_fetch(nil, name, nil) else {
                preconditionFailure("OpenSSL does not provide \(name); check openssl.cnf")
            }
            unsafe pointer = found
        }

        static let sha1 = Algorithm("SHA1")
        static let sha224 = Algorithm("SHA224")
        static let sha256 = Algorithm("SHA256")
        static let sha384 = Algorithm("SHA384")
        static let sha512 = Algorithm("SHA512")
    }

    var algorithm: Algorithm {
        switch self {
        case .sha1: .sha1
        case .sha224: .sha224
        case .sha256: .sha256
        case .sha384: .sha384
        case .sha512: .sha512
        }
    }
}

/// Computes a digest incrementally.
@safe package struct RunningHash: ~Copyable {
    private let context: OpaquePointer
    private let function: HashFunction

    package init(_ function: HashFunction) {
        guard let context = unsafe EVP_MD_CTX_new(),
            unsafe EVP_DigestInit_ex2(context, function.algorithm.pointer, nil) == 1
        else { preconditionFailure("out of memory while computing a digest") }
        unsafe self.context = context
        self.function = function
    }

    deinit { unsafe EVP_MD_CTX_free(context) }

    package mutating func append(_ chunk: [UInt8]) {
        let isDone = unsafe EVP_DigestUpdate(context, chunk, chunk.count) == 1
        precondition(isDone, "cannot update a finalized digest")
    }

    package consuming func digest() -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: function.digestByteCount)
        let isDone = unsafe EVP_DigestFinal_ex(context, &digest, nil) == 1
        precondition(isDone, "cannot finalize a digest twice")
        return digest
    }
}

/// The scrypt password-based key derivation function (RFC 7914).
///
/// It is deliberately slow, and needs 128 × `rounds` × `blockSize` bytes of memory.
package struct Scrypt: Sendable {
    /// The cost parameter N, a power of two.
    let rounds: Int
    /// The block size parameter r.
    let blockSize: Int
    /// The parallelization parameter p.
    let parallelism: Int

    package init(rounds: Int, blockSize: Int, parallelism: Int = 1) {
        self.rounds = rounds
        self.blockSize = blockSize
        self.parallelism = parallelism
    }

    package func key(
        passphrase: [UInt8], salt: [UInt8], count: Int
    ) throws(CryptographyError) -> SecretBytes {
        guard rounds > 1, rounds & (rounds - 1) == 0, blockSize > 0, parallelism > 0, count > 0 else {
            throw .unsuitable(expected: "a cost that is a power of two, and parameters of at least 1")
        }
        return try unsafe SecretBytes(count: count) { key throws(CryptographyError) in
            ERR_clear_error()
            let isDone = unsafe passphrase.withUnsafeBytes { passphrase in
                unsafe EVP_PBE_scrypt(
                    passphrase.baseAddress?.assumingMemoryBound(to: CChar.self), passphrase.count, salt, salt.count,
                    UInt64(rounds), UInt64(blockSize), UInt64(parallelism), .max,
                    key.baseAddress?.assumingMemoryBound(to: UInt8.self), key.count)
            }
            guard isDone == 1 else { throw .library() }
        }
    }
}

extension CryptographyError {
    /// Returns the latest OpenSSL error on this thread and clears the error queue.
    static func library() -> CryptographyError {
        let code = ERR_peek_last_error()
        ERR_clear_error()
        return .failed(unsafe ERR_reason_error_string(code).map { unsafe String(cString: $0) } ?? "error \(code)")
    }
}

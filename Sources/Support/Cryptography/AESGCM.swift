import COpenSSL
import Synchronization

// SAFETY (whole file):
// - `Context` is noncopyable and held in a mutex, so one thread at a time uses the EVP_CIPHER_CTX and it is freed
//   exactly once. OpenSSL zeroes the key schedule when it frees the context.
// - Output arrays have room for the text and the tag. Their lengths are computed once, before the OpenSSL calls.

/// AES in Galois/Counter Mode (NIST SP 800-38D) with a fixed key.
///
/// The key schedule is cached, because computing it costs as much as encrypting a short packet. Thread-safe. Never use
/// the same nonce twice with one key.
package final class AESGCM: Sendable {
    package static let nonceBytes = 12
    package static let tagBytes = 16

    private let context: Mutex<Context>

    /// - Parameter key: A key of 16, 24 or 32 bytes.
    package init(key: SecretBytes) throws(CryptographyError) {
        guard let algorithm = unsafe Algorithms.shared.pointer(keyByteCount: key.count) else {
            throw .unsuitable(expected: "a key of 16, 24 or 32 bytes")
        }
        ERR_clear_error()
        guard let pointer = unsafe EVP_CIPHER_CTX_new() else { throw .library() }
        let isReady = unsafe key.withBytes { key in
            unsafe EVP_CipherInit_ex2(
                pointer, algorithm, key.baseAddress?.assumingMemoryBound(to: UInt8.self), nil, 1, nil)
        }
        context = unsafe Mutex(Context(pointer))
        guard isReady == 1 else { throw .library() }
    }

    /// Encrypts and authenticates `text`.
    ///
    /// - Parameters:
    ///   - data: Additional authenticated data, which is not included in the result.
    ///   - head: An unauthenticated prefix for the result.
    /// - Returns: `head`, the ciphertext (as long as `text`) and the tag, concatenated.
    package func seal(
        _ text: [UInt8], nonce: [UInt8], authenticating data: [UInt8] = [], after head: [UInt8] = []
    ) throws(CryptographyError) -> [UInt8] {
        try context.withLock { context throws(CryptographyError) in
            try context.seal(text, nonce: nonce, data: data, head: head)
        }
    }

    /// Verifies and decrypts a ciphertext that is followed by its tag.
    ///
    /// - Throws: `notAuthentic` if `sealed` is too short or fails authentication.
    package func open(
        _ sealed: ArraySlice<UInt8>, nonce: [UInt8], authenticating data: [UInt8] = []
    ) throws(CryptographyError) -> [UInt8] {
        try context.withLock { context throws(CryptographyError) in
            try context.open(sealed, nonce: nonce, data: data)
        }
    }

    @safe private struct Context: ~Copyable {
        private let pointer: OpaquePointer

        /// Takes ownership of the context.
        @unsafe init(_ pointer: OpaquePointer) { unsafe self.pointer = pointer }

        deinit { unsafe EVP_CIPHER_CTX_free(pointer) }

        /// Starts an operation by setting the nonce and the additional authenticated data.
        private func begin(_ nonce: [UInt8], _ data: [UInt8], isSealing: Bool) throws(CryptographyError) {
            guard nonce.count == nonceBytes else { throw .unsuitable(expected: "a nonce of \(nonceBytes) bytes") }
            var written: Int32 = 0
            ERR_clear_error()
            guard unsafe EVP_CipherInit_ex2(pointer, nil, nil, nonce, isSealing ? 1 : 0, nil) == 1,
                let count = Int32(exactly: data.count),
                unsafe data.isEmpty || EVP_CipherUpdate(pointer, nil, &written, data, count) == 1
            else { throw .library() }
        }

        func seal(
            _ text: [UInt8], nonce: [UInt8], data: [UInt8], head: [UInt8]
        ) throws(CryptographyError) -> [UInt8] {
            guard let count = Int32(exactly: text.count) else { throw .unsuitable(expected: "less than 2 GiB of data") }
            try begin(nonce, data, isSealing: true)
            let (start, end) = (head.count, head.count + text.count)
            var isDone = false
            let sealed = unsafe [UInt8](unsafeUninitializedCapacity: end + tagBytes) { bytes, initialized in
                guard let base = bytes.baseAddress else { return }
                _ = unsafe bytes.initialize(fromContentsOf: head)
                var written: Int32 = 0
                isDone =
                    unsafe (count == 0 || EVP_CipherUpdate(pointer, base + start, &written, text, count) == 1)
                    && EVP_CipherFinal_ex(pointer, base + end, &written) == 1
                    && EVP_CIPHER_CTX_ctrl(pointer, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), base + end) == 1
                initialized = isDone ? end + tagBytes : 0
            }
            guard isDone else { throw .library() }
            return sealed
        }

        func open(_ sealed: ArraySlice<UInt8>, nonce: [UInt8], data: [UInt8]) throws(CryptographyError) -> [UInt8] {
            let length = sealed.count - tagBytes
            guard length >= 0, let count = Int32(exactly: length) else { throw .notAuthentic }
            try begin(nonce, data, isSealing: false)
            var tag = Array(sealed.suffix(tagBytes))
            var isAuthentic = false
            let text = unsafe sealed.withUnsafeBufferPointer { sealed in
                unsafe [UInt8](unsafeUninitializedCapacity: max(length, 1)) { text, initialized in
                    guard let base = text.baseAddress else { return }
                    var written: Int32 = 0
                    isAuthentic =
                        unsafe (count == 0
                        || EVP_CipherUpdate(pointer, base, &written, sealed.baseAddress, count) == 1)
                        && EVP_CIPHER_CTX_ctrl(pointer, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1
                        && EVP_CipherFinal_ex(pointer, base + length, &written) == 1
                    // Never expose plaintext that failed authentication.
                    initialized = isAuthentic ? length : 0
                }
            }
            guard isAuthentic else {
                ERR_clear_error()
                throw .notAuthentic
            }
            return text
        }
    }

    /// The OpenSSL cipher objects, fetched once.
    ///
    /// `@unchecked Sendable`: a fetched EVP_CIPHER is immutable and thread-safe. It is never freed.
    @safe private struct Algorithms: @unchecked Sendable {
        static let shared = Algorithms()
        private let bits128 = unsafe EVP_CIPHER_fetch(nil, "AES-128-GCM", nil)
        private let bits192 = unsafe EVP_CIPHER_fetch(nil, "AES-192-GCM", nil)
        private let bits256 = unsafe EVP_CIPHER_fetch(nil, "AES-256-GCM", nil)

        @unsafe func pointer(keyByteCount: Int) -> OpaquePointer? {
            switch keyByteCount {
            case 16: unsafe bits128
            case 24: unsafe bits192
            case 32: unsafe bits256
            default: nil
            }
        }
    }
}

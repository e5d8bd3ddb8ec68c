import COpenSSL

// SAFETY (whole file):
// - `@unchecked Sendable`: the memory of `Storage` is written only during `init` and in `deinit`, when no other
//   reference exists.
// - The address is valid from `init` to `deinit`, and is exposed only for the duration of a closure.
// - Every length passed to OpenSSL is the length of the accompanying array or buffer.

/// Secret bytes that are zeroed when the last copy is released, and compared in constant time.
package struct SecretBytes: Hashable, Sendable {
    @safe private final class Storage: @unchecked Sendable {
        let buffer: UnsafeMutableRawBufferPointer

        init(count: Int) { unsafe buffer = .allocate(byteCount: count, alignment: 1) }

        deinit {
            unsafe OPENSSL_cleanse(buffer.baseAddress, buffer.count)
            unsafe buffer.deallocate()
        }
    }

    private let storage: Storage

    package init(_ bytes: some Collection<UInt8>) {
        storage = Storage(count: bytes.count)
        unsafe storage.buffer.copyBytes(from: bytes)
    }

    /// Creates a secret that `write` fills in place, so that no temporary copy exists.
    ///
    /// - Parameter write: Receives a buffer of `count` bytes and must fill all of it.
    @unsafe init<Failure: Error>(
        count: Int, writing write: (UnsafeMutableRawBufferPointer) throws(Failure) -> Void
    ) throws(Failure) {
        storage = Storage(count: count)
        unsafe storage.buffer.initializeMemory(as: UInt8.self, repeating: 0)
        try unsafe write(storage.buffer)
    }

    package var count: Int { unsafe storage.buffer.count }

    /// A plain copy of the secret, which is not zeroed on release.
    package var bytes: [UInt8] { unsafe Array(storage.buffer) }

    @unsafe func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        defer { withExtendedLifetime(storage) {} }
        return try unsafe body(UnsafeRawBufferPointer(storage.buffer))
    }

    package static func == (lhs: SecretBytes, rhs: SecretBytes) -> Bool {
        defer { withExtendedLifetime((lhs.storage, rhs.storage)) {} }
        let (left, right) = unsafe (lhs.storage.buffer, rhs.storage.buffer)
        return unsafe left.count == right.count && CRYPTO_memcmp(left.baseAddress, right.baseAddress, left.count) == 0
    }

    package func hash(into hasher: inout Hasher) {
        unsafe hasher.combine(bytes: UnsafeRawBufferPointer(storage.buffer))
    }
}

extension [UInt8] {
    /// Compares two arrays in constant time. The timing reveals only their lengths.
    package func equalsInConstantTime(_ other: [UInt8]) -> Bool {
        unsafe count == other.count && CRYPTO_memcmp(self, other, count) == 0
    }

    /// Returns cryptographically secure random bytes.
    package static func random(count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let isDone = unsafe RAND_bytes(&bytes, Int32(count)) == 1
        precondition(isDone, "the system random number generator failed")
        return bytes
    }
}

import COpenSSL

// SAFETY, for all of this file:
// - `@unchecked Sendable`: the memory of `Storage` is written before `init` returns and never again until `deinit`,
//   when no other reference is left.
// - Its address is valid from `init` to `deinit`, and leaves only as a pointer for the time of a closure.
// - Counts given to OpenSSL are those of the arrays and buffers that go with them.

/// Octets that nobody shall find in memory afterwards: they are overwritten when the last copy goes. Comparing them
/// takes the same time whatever they are.
package struct SecretOctets: Hashable, Sendable {
    @safe private final class Storage: @unchecked Sendable {
        let octets: UnsafeMutableRawBufferPointer

        init(count: Int) { unsafe octets = .allocate(byteCount: count, alignment: 1) }

        deinit {
            unsafe OPENSSL_cleanse(octets.baseAddress, octets.count)
            unsafe octets.deallocate()
        }
    }

    private let storage: Storage

    package init(_ octets: some Collection<UInt8>) {
        storage = Storage(count: octets.count)
        unsafe storage.octets.copyBytes(from: octets)
    }

    /// Octets that a function writes where they stay.
    ///
    /// - Parameter write: gets the address of `count` octets and must write all of them.
    @unsafe init<Failure: Error>(
        count: Int, writing write: (UnsafeMutableRawBufferPointer) throws(Failure) -> Void
    ) throws(Failure) {
        storage = Storage(count: count)
        unsafe storage.octets.initializeMemory(as: UInt8.self, repeating: 0)
        try unsafe write(storage.octets)
    }

    package var count: Int { unsafe storage.octets.count }

    /// A copy, which is not overwritten when it goes.
    package var octets: [UInt8] { unsafe Array(storage.octets) }

    @unsafe func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        defer { withExtendedLifetime(storage) {} }
        return try unsafe body(UnsafeRawBufferPointer(storage.octets))
    }

    package static func == (one: SecretOctets, other: SecretOctets) -> Bool {
        defer { withExtendedLifetime((one.storage, other.storage)) {} }
        let (left, right) = unsafe (one.storage.octets, other.storage.octets)
        return unsafe left.count == right.count && CRYPTO_memcmp(left.baseAddress, right.baseAddress, left.count) == 0
    }

    package func hash(into hasher: inout Hasher) {
        unsafe hasher.combine(bytes: UnsafeRawBufferPointer(storage.octets))
    }
}

extension [UInt8] {
    /// Whether the octets are the same. Takes the same time wherever they differ; only their count may be learned from
    /// it.
    package func equalsInConstantTime(_ other: [UInt8]) -> Bool {
        unsafe count == other.count && CRYPTO_memcmp(self, other, count) == 0
    }

    /// Octets that nobody can guess.
    package static func random(count: Int) -> [UInt8] {
        var octets = [UInt8](repeating: 0, count: count)
        let isDone = unsafe RAND_bytes(&octets, Int32(count)) == 1
        precondition(isDone, "the system random number generator failed")
        return octets
    }
}

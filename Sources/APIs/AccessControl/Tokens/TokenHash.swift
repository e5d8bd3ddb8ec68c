import Cryptography
import RegistryStore

// SAFETY: `unsafeLoadUnaligned` checks its offset, and every bit pattern is a valid `UInt64`.

/// A 128-bit keyed hash of a token or password, used as a cache key so that caches hold no credentials.
///
/// It consists of two SipHash-2-4 values with independent keys that are chosen at random for each process. A client
/// that does not know the keys cannot find another text with the same hash. It is computed for every authenticated
/// request, so it allocates nothing.
struct TokenHash: Hashable, Sendable {
    private static let keys = (first: randomKey(), second: randomKey())

    private let first: UInt64
    private let second: UInt64

    init(_ token: String) {
        let bytes = token.utf8Span.span
        var hashes = (first: KeyedHash(Self.keys.first), second: KeyedHash(Self.keys.second))
        let tailOffset = bytes.count & ~7
        for offset in stride(from: 0, to: tailOffset, by: 8) {
            let word = unsafe bytes.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self)
            hashes.first.append(word)
            hashes.second.append(word)
        }
        // The last word holds the number of remaining bytes above those bytes, so that trailing zeros count.
        var tail: UInt64 = 0
        for offset in tailOffset..<bytes.count { tail = tail << 8 | UInt64(bytes[offset]) }
        tail |= UInt64(bytes.count & 7) << 56
        hashes.first.append(tail)
        hashes.second.append(tail)
        first = hashes.first.value()
        second = hashes.second.value()
    }

    /// Compares in constant time.
    static func == (left: TokenHash, right: TokenHash) -> Bool {
        (left.first ^ right.first) | (left.second ^ right.second) == 0
    }

    func hash(into hasher: inout Hasher) { hasher.combine(first) }

    private static func randomKey() -> KeyedHash.Key {
        func randomWord() -> UInt64 { [UInt8].random(count: 8).reduce(0) { $0 << 8 | UInt64($1) } }
        return KeyedHash.Key(low: randomWord(), high: randomWord())
    }
}

import Cryptography
import RegistryStore

/// A 128-bit keyed hash of a token or password, used as a cache key so that caches hold no credentials.
///
/// It consists of two SipHash-2-4 outputs under a key that is chosen at random for each process. A client that does not
/// know the key cannot find another text with the same hash. It is computed for every authenticated request, so it
/// reads the text once and allocates nothing.
struct TokenHash: Hashable, Sendable {
    private static let key = KeyedHash.Key(low: randomWord(), high: randomWord())

    private let first: UInt64
    private let second: UInt64

    init(_ token: String) {
        var hash = KeyedHash(Self.key)
        hash.append(token)
        first = hash.value()
        // One more word makes it a different message, whose hash is independent of the first.
        hash.append(0)
        second = hash.value()
    }

    /// Compares in constant time.
    static func == (left: TokenHash, right: TokenHash) -> Bool {
        (left.first ^ right.first) | (left.second ^ right.second) == 0
    }

    func hash(into hasher: inout Hasher) { hasher.combine(first) }

    private static func randomWord() -> UInt64 { [UInt8].random(count: 8).reduce(0) { $0 << 8 | UInt64($1) } }
}

import Cryptography
import DNSServer
import SignedResponses

/// A cache of signatures with a fixed number of entries. It is not thread-safe.
///
/// New entries wait in a small FIFO queue. Only those that are used there may displace an entry of the main queue, so a
/// stream of RRsets that are each requested once cannot flush the cache. This is S3-FIFO without its ghost queue.
struct SignatureCache {
    /// A SHA-256 digest of the RRset and its signing keys, so an entry's size does not depend on the RRset.
    struct Key: Hashable {
        private let high: UInt128
        private let low: UInt128

        init(hashing bytes: [UInt8]) {
            let digest = HashFunction.sha256.digest(bytes)
            high = digest.prefix(16).reduce(0) { $0 << 8 | UInt128($1) }
            low = digest.suffix(16).reduce(0) { $0 << 8 | UInt128($1) }
        }

        /// A number in `0..<limit` that is spread evenly over keys.
        func jitter(below limit: Int64) -> Int64 { Int64(low % UInt128(limit)) }
    }

    private struct Entry {
        var signatures: RRsetSignatures
        var signedAtSeconds: Int64
        var wasUsed = false
    }

    /// A ring of keys. When it is full, `cursor` is the oldest.
    private struct Ring {
        let capacity: Int
        private var keys: [Key] = []
        private var cursor = 0

        init(capacity: Int) { self.capacity = max(1, capacity) }

        var isFull: Bool { keys.count == capacity }

        /// Adds a key, and returns the oldest one if it had to make room.
        mutating func push(_ key: Key) -> Key? {
            guard isFull else {
                keys.append(key)
                return nil
            }
            let oldest = keys[cursor]
            keys[cursor] = key
            cursor = (cursor + 1) % capacity
            return oldest
        }
    }

    /// The number of recently used entries that one eviction skips at most. It limits the time under the caller's lock.
    private static let maxSecondChances = 64

    private var entries: [Key: Entry] = [:]
    private var probation: Ring
    private var main: Ring
    private(set) var hits = 0
    private(set) var evictions = 0

    init(capacity: Int) {
        probation = Ring(capacity: capacity / 4)
        main = Ring(capacity: capacity - probation.capacity)
    }

    var count: Int { entries.count }

    /// Returns cached signatures, unless they are due for a refresh or the clock has been set back since signing.
    mutating func signatures(for key: Key, nowSeconds: Int64) -> RRsetSignatures? {
        guard let index = entries.index(forKey: key) else { return nil }
        entries.values[index].wasUsed = true
        let entry = entries.values[index]
        guard entry.signedAtSeconds <= nowSeconds, nowSeconds < entry.signatures.refreshAtSeconds else { return nil }
        hits += 1
        return entry.signatures
    }

    mutating func insert(_ signatures: RRsetSignatures, for key: Key, nowSeconds: Int64) {
        let wasUsed = entries[key]?.wasUsed
        entries[key] = Entry(signatures: signatures, signedAtSeconds: nowSeconds, wasUsed: wasUsed ?? false)
        guard wasUsed == nil, var candidate = probation.push(key) else { return }
        if takeUsage(of: candidate) || !main.isFull {
            var chances = Self.maxSecondChances
            repeat {
                guard let oldest = main.push(candidate) else { return }
                candidate = oldest
                chances -= 1
            } while chances > 0 && takeUsage(of: candidate)
        }
        entries[candidate] = nil
        evictions += 1
    }

    /// Returns whether an entry was used since the last call.
    private mutating func takeUsage(of key: Key) -> Bool {
        defer { entries[key]?.wasUsed = false }
        return entries[key]?.wasUsed ?? false
    }
}

import Cryptography

/// An AES key of the cluster.
package struct GossipKey: Hashable, Sendable {
    package let bytes: [UInt8]
    /// Cached, because every packet uses it.
    let cipher: AESGCM

    /// Returns nil unless the key has 16, 24 or 32 bytes.
    package init?(bytes: [UInt8]) {
        guard let cipher = try? AESGCM(key: SecretBytes(bytes)) else { return nil }
        self.bytes = bytes
        self.cipher = cipher
    }

    package static func == (lhs: GossipKey, rhs: GossipKey) -> Bool { lhs.bytes == rhs.bytes }

    package func hash(into hasher: inout Hasher) { hasher.combine(bytes) }
}

/// The reason that a key ring change was rejected.
package enum KeyRingError: Error, Hashable, Sendable {
    /// The key is not in the ring.
    case unknownKey
    /// The primary key cannot be removed until another key is made primary.
    case isPrimary
    /// The ring holds `limit` keys.
    case full(limit: Int)
}

/// A node's gossip keys. The first one encrypts and all of them decrypt. Messages carry no key ID, so decryption tries
/// the keys in order.
package struct KeyRing: Hashable, Sendable {
    /// The maximum number of keys. Every undecryptable packet costs one attempt per key.
    package static let maxKeys = 16

    package private(set) var keys: [GossipKey]

    /// Drops duplicates and keys beyond `maxKeys`.
    package init(_ keys: [GossipKey] = []) {
        self.keys = []
        for key in keys where !self.keys.contains(key) && self.keys.count < Self.maxKeys { self.keys.append(key) }
    }

    package var isEmpty: Bool { keys.isEmpty }
    package var primary: GossipKey? { keys.first }

    /// Adds a key for decryption. The first key of an empty ring becomes the primary.
    package mutating func install(_ key: GossipKey) throws(KeyRingError) {
        guard !keys.contains(key) else { return }
        guard keys.count < Self.maxKeys else { throw .full(limit: Self.maxKeys) }
        keys.append(key)
    }

    /// Makes an installed key the primary.
    package mutating func use(_ key: GossipKey) throws(KeyRingError) {
        guard let index = keys.firstIndex(of: key) else { throw .unknownKey }
        keys.insert(keys.remove(at: index), at: 0)
    }

    package mutating func remove(_ key: GossipKey) throws(KeyRingError) {
        guard let index = keys.firstIndex(of: key) else { throw .unknownKey }
        guard index > 0 else { throw .isPrimary }
        keys.remove(at: index)
    }
}

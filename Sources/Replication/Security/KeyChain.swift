package import Memberlist

/// A node's keys and passphrases. The first one encrypts and all of them decrypt.
package struct KeyChain: Hashable, Sendable {
    /// A raw key, or a passphrase from which one key per epoch is derived.
    package enum Source: Hashable, Sendable {
        case key(GossipKey)
        case passphrase(PassphraseKey)
    }

    /// One step of a key rotation.
    package enum Change: Hashable, Sendable {
        /// Adds a source for decryption.
        case install(Source)
        /// Makes an installed source the primary.
        case use(Source)
        case remove(Source)
        /// Advances to the cluster's epoch.
        case advance(epoch: UInt32)
        /// Returns from an epoch that a wrong clock chose, and that no peer has shared.
        case revert(epoch: UInt32)
    }

    package private(set) var sources: [Source] = []
    /// The key generation number. Advancing it derives new keys from the same passphrases.
    package private(set) var epoch: UInt32 = 0

    /// Creates a chain. An empty one disables encryption.
    package init(_ sources: [Source] = [], epoch: UInt32 = 0) {
        for source in sources where !self.sources.contains(source) { self.sources.append(source) }
        self.epoch = epoch
    }

    package init(keys: [GossipKey]) { self.init(keys.map(Source.key)) }

    package var isEmpty: Bool { sources.isEmpty }

    /// All keys, primary first. A passphrase contributes the keys of the current, next and previous epoch, so that
    /// nodes can still communicate while a new epoch spreads.
    package var ring: KeyRing {
        KeyRing(
            sources.flatMap { source in
                switch source {
                case .key(let key): [key]
                case .passphrase(let passphrase): epochs.map { passphrase.key(epoch: $0) }
                }
            })
    }

    private var epochs: [UInt32] {
        [epoch] + (epoch < .max ? [epoch + 1] : []) + (epoch > 0 ? [epoch - 1] : [])
    }

    /// Applies a change. If it throws, the chain is unchanged.
    package mutating func apply(_ change: Change) throws(KeyRingError) {
        switch change {
        case .install(let source): try install(source)
        case .use(let source): try use(source)
        case .remove(let source): try remove(source)
        case .advance(let epoch): advance(to: epoch)
        case .revert(let epoch): self.epoch = min(epoch, self.epoch)
        }
    }

    /// Advances to `epoch`. An older epoch is ignored.
    package mutating func advance(to epoch: UInt32) { self.epoch = max(epoch, self.epoch) }

    /// Adds a key or passphrase for decryption. The first source of an empty chain becomes the primary.
    package mutating func install(_ source: Source) throws(KeyRingError) {
        guard !sources.contains(source) else { return }
        var longer = self
        longer.sources.append(source)
        // All three keys of each passphrase must fit in the ring, or some epoch could not be decrypted.
        let wanted = longer.sources.reduce(0) { count, source in
            if case .key = source { count + 1 } else { count + 3 }
        }
        guard wanted <= KeyRing.maxKeys else { throw .full(limit: KeyRing.maxKeys) }
        self = longer
    }

    /// Makes an installed source the primary.
    package mutating func use(_ source: Source) throws(KeyRingError) {
        guard let index = sources.firstIndex(of: source) else { throw .unknownKey }
        sources.insert(sources.remove(at: index), at: 0)
    }

    package mutating func remove(_ source: Source) throws(KeyRingError) {
        guard let index = sources.firstIndex(of: source) else { throw .unknownKey }
        guard index > 0 else { throw .isPrimary }
        sources.remove(at: index)
    }
}

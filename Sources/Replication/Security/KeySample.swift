package import Memberlist

/// A message under an unknown key, from which a node with the same passphrase can find the sender's epoch.
package struct KeySample: Sendable {
    /// Longer messages are not kept, because each epoch that is tried decrypts the whole message.
    static let maxBytes: Int = 16_384
    /// The last epoch that is tried. It starts in the year 2306, and Linux clocks end in 2262.
    static let maxEpoch: UInt32 = 4_096

    let message: SealedMessage
    /// The address that this node dialled, or nil if the sender opened the stream.
    package let responder: GossipAddress?

    /// Returns the sender's epoch if it has one of the chain's passphrases and is ahead of the chain.
    ///
    /// Earlier epochs are not tried, so that a leaked key is useless after a rotation.
    package func laterEpoch(than chain: KeyChain) async -> UInt32? {
        guard chain.epoch < Self.maxEpoch else { return nil }
        for case .passphrase(let passphrase) in chain.sources {
            for epoch in chain.epoch + 1...Self.maxEpoch {
                if message.isSealed(with: passphrase.key(epoch: epoch)) { return epoch }
                if epoch.isMultiple(of: 64) { await Task.yield() }
            }
        }
        return nil
    }
}

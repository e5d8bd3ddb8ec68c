/// An encrypted stream message that none of a node's keys could decrypt.
package struct SealedMessage: Sendable {
    let bytes: [UInt8]
    /// The additional authenticated data.
    let data: [UInt8]

    package func isSealed(with key: GossipKey) -> Bool {
        (try? Sealing.open(bytes[...], keys: KeyRing([key]), data: data)) != nil
    }
}

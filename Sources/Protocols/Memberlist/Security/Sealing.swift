import Cryptography

/// Encrypts ("seals") and decrypts ("opens") gossip messages with AES-GCM, in memberlist's layout: version, nonce,
/// ciphertext, tag.
package enum Sealing {
    static let nonceBytes = AESGCM.nonceBytes
    static let tagBytes = AESGCM.tagBytes
    private static let block = 16

    /// The encryption format. Version 0 always adds PKCS7 padding, and only nodes configured for protocol 1 send it.
    package enum Version: UInt8, Sendable, CaseIterable {
        case padded = 0
        /// Encrypted, without padding.
        case plain = 1

        /// The maximum bytes that encryption adds.
        package var overhead: Int { 1 + nonceBytes + tagBytes + (self == .padded ? block : 0) }
    }

    /// Returns the encrypted size of `count` bytes.
    static func sealedCount(_ count: Int, _ version: Version) -> Int {
        count + 1 + nonceBytes + tagBytes + (version == .padded ? block - count % block : 0)
    }

    /// Encrypts a message.
    ///
    /// - Parameters:
    ///   - data: Additional authenticated data, which is not transmitted.
    ///   - random: The source of the nonce. It must be cryptographically secure outside tests.
    package static func seal(
        _ plain: [UInt8], key: GossipKey, version: Version, data: [UInt8], random: inout some RandomNumberGenerator
    ) throws(GossipWireError) -> [UInt8] {
        var text = plain
        if version == .padded {
            let count = block - plain.count % block
            text += [UInt8](repeating: UInt8(count), count: count)
        }
        let nonce = (0..<nonceBytes).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        do {
            return try key.cipher.seal(text, nonce: nonce, authenticating: data, after: [version.rawValue] + nonce)
        } catch {
            throw .sealFailed
        }
    }

    /// Decrypts a message, trying each key in order.
    package static func open(
        _ sealed: ArraySlice<UInt8>, keys: KeyRing, data: [UInt8]
    ) throws(GossipWireError) -> (plain: [UInt8], version: Version) {
        guard let first = sealed.first else { throw .empty }
        guard let version = Version(rawValue: first) else { throw .unknownSealVersion(first) }
        guard sealed.count >= 1 + nonceBytes + tagBytes else { throw .sealTooShort }
        let nonce = Array(sealed.dropFirst().prefix(nonceBytes))
        let text = sealed.dropFirst(1 + nonceBytes)
        for key in keys.keys {
            guard let opened = try? key.cipher.open(text, nonce: nonce, authenticating: data) else { continue }
            return (version == .padded ? try unpad(opened) : opened, version)
        }
        throw .decryptionFailed
    }

    private static func unpad(_ text: [UInt8]) throws(GossipWireError) -> [UInt8] {
        guard let last = text.last, (1...UInt8(block)).contains(last), text.count >= Int(last) else {
            throw .badPadding
        }
        return Array(text.dropLast(Int(last)))
    }
}

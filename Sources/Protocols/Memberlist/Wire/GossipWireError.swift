/// An error in decoding or encoding a gossip message.
package enum GossipWireError: Error, Hashable, Sendable {
    /// The input is incomplete. On an open stream, retry once `needed` bytes in total have arrived.
    case truncated(needed: Int)
    /// A decrypted or decompressed message is incomplete.
    case truncatedContent
    /// A packet, wrapper or part is empty.
    case empty
    /// A byte that starts no supported msgpack value. Extension types are not supported.
    case badTag(UInt8, offset: Int)
    /// A value has the wrong type for its field.
    case wrongKind(Field, offset: Int)
    /// A number outside of its field's range.
    case outOfRange(Field, offset: Int)
    /// A field appears twice.
    case duplicateField(Field)
    /// A message body that is not a map.
    case notAMap(offset: Int)
    /// A map key that is not text.
    case keyNotText(offset: Int)
    /// Values or wrappers are nested too deeply.
    case tooDeep(limit: Int)
    /// A size or count exceeds its limit.
    case limitExceeded(Quantity, limit: Int)
    /// The type byte is unknown or not allowed in this position.
    case unknownType(UInt8)
    /// A checksum that does not match.
    case badChecksum
    /// A compression algorithm other than 0.
    case unknownCompression(UInt64)
    /// The LZW data is invalid at this offset.
    case badLZW(offset: Int)
    /// The encryption version is neither 0 nor 1.
    case unknownSealVersion(UInt8)
    /// An encrypted message is shorter than its nonce and tag.
    case sealTooShort
    /// No key in the ring decrypts the message.
    case decryptionFailed
    /// The PKCS7 padding is invalid.
    case badPadding
    /// A plaintext message arrived although encryption is required.
    case plainRefused
    /// An encrypted stream arrived at a node without keys.
    case sealedWithoutKeys
    /// The label is missing, unexpected or different.
    case wrongLabel
    /// Encryption failed.
    case sealFailed

    /// Whether this error is typical of two nodes that have no key in common.
    package var isKeyMismatch: Bool {
        switch self {
        case .decryptionFailed, .plainRefused, .sealedWithoutKeys, .unknownSealVersion, .sealTooShort, .badPadding: true
        default: false
        }
    }

    /// The quantity that exceeded its limit.
    package enum Quantity: Hashable, Sendable {
        case elements
        case messages
        case nodes
        case parts
        case partBytes
        case plainBytes
        case sealedBytes
        case streamBytes
        case userBytes
        case userStateBytes
    }
}

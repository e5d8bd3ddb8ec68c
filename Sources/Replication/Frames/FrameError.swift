package import RegistryStore

/// An error in decoding a frame.
package enum FrameError: Error, Hashable, Sendable {
    /// The input is truncated.
    case short(offset: Int)
    /// The input does not start with `d0`.
    case notAFrame
    /// The version or flags are unknown. Such frames are skipped and counted.
    case unknownVersion(UInt8)
    /// A field is invalid or not canonically encoded. `offset` is where it ends.
    case malformed(ByteField, offset: Int)

    init(_ error: ByteError) {
        self =
            switch error {
            case .short(let offset): .short(offset: offset)
            case .malformed(let field, let offset): .malformed(field, offset: offset)
            }
    }
}

extension ByteField {
    static let table = ByteField("table")
    static let operation = ByteField("operation")
    static let lease = ByteField("lease")
    static let context = ByteField("context")
    static let session = ByteField("session")
    static let digest = ByteField("digest")
    static let hello = ByteField("hello")
    static let renewal = ByteField("renewal")
    static let bye = ByteField("bye")
    static let extensions = ByteField("extensions")
}

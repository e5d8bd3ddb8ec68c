import Basics
import Cryptography

/// SHA-256, for ids derived from keys.
package enum SHA256 {
    /// Returns the first `digits` lowercase hex digits of the digest. `digits` must be even and at most 64.
    package static func hex(_ message: [UInt8], digits: Int) -> String {
        HexText.lower(HashFunction.sha256.digest(message).prefix(digits / 2))
    }
}

import Basics

/// The URL-safe base64 encoding (RFC 4648 §5) without padding, as specified in RFC 7515 §2.
package enum Base64URL {
    package static func encode(_ bytes: some Sequence<UInt8>) -> String { Base64Text.encode(bytes, .url) }

    /// Decodes canonical base64url only, so that a token has exactly one valid encoding. Returns nil for padding,
    /// invalid characters or non-zero trailing bits.
    package static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
        Base64Text.decode(text, .url, requiresCanonical: true)
    }
}

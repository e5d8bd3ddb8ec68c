/// An error from a cryptographic operation.
package enum CryptographyError: Error, Hashable, Sendable {
    /// The algorithm does not support the key, nonce or parameters. `expected` describes what it supports.
    case unsuitable(expected: String)
    /// The ciphertext was modified, or was sealed with a different key, nonce or additional data.
    case notAuthentic
    /// An internal OpenSSL failure, usually out of memory, with OpenSSL's message.
    case failed(String)
}

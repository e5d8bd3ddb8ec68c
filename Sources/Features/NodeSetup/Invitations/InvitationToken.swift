import Basics
import Cryptography
import HTTPClient

/// What `regdns invite` prints and `regdns join` reads.
///
/// The text is `regdns1.` and, in URL-safe base64: the secret, the CA's SHA-256, the node's `HOST:PORT`, and a checksum
/// that tells a mistyped token from one that the node rejects.
struct InvitationToken: Sendable, Hashable {
    static let prefix: String = "regdns1."
    static let secretBytes: Int = 16
    private static let pinBytes: Int = 32
    private static let checksumBytes: Int = 4

    let secret: [UInt8]
    /// See `pin(of:)`.
    let pin: [UInt8]
    /// The HTTP port of the node that issued the invitation.
    let node: HTTPOrigin

    init(secret: [UInt8], pin: [UInt8], node: HTTPOrigin) {
        self.secret = secret
        self.pin = pin
        self.node = node
    }

    /// Returns nil unless `text` is exactly a token.
    init?(_ text: some StringProtocol) {
        let fixedBytes: Int = Self.secretBytes + Self.pinBytes
        guard text.hasPrefix(Self.prefix),
            let bytes = Base64Text.decode(text.utf8.dropFirst(Self.prefix.utf8.count), .url, requiresCanonical: true),
            bytes.count > fixedBytes + Self.checksumBytes,
            let node = Self.origin(String(decoding: bytes[fixedBytes...].dropLast(Self.checksumBytes), as: UTF8.self))
        else { return nil }
        self.init(
            secret: Array(bytes[..<Self.secretBytes]), pin: Array(bytes[Self.secretBytes..<fixedBytes]), node: node)
        guard self.text.utf8.elementsEqual(text.utf8) else { return nil }
    }

    var text: String {
        let content: [UInt8] = secret + pin + node.authority.utf8
        let checksum: ArraySlice<UInt8> = HashFunction.sha256.digest(content).prefix(Self.checksumBytes)
        return Self.prefix + Base64Text.encode(content + checksum, .url)
    }

    /// Parses `HOST:PORT`.
    static func origin(_ authority: String) -> HTTPOrigin? {
        guard authority.utf8.count <= 260, !authority.contains(where: "/?#@".contains) else { return nil }
        return HTTPURL("https://" + authority)?.origin
    }

    /// The digest of all certificates of a CA bundle, so that a false server cannot append its own CA.
    static func pin(of der: [UInt8]) -> [UInt8] { HashFunction.sha256.digest(der) }
}

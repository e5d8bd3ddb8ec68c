import Basics
package import FoundationEssentials
package import Memberlist

/// An error in reading a key, passphrase or key file.
package enum KeyMaterialError: Error, Hashable, Sendable {
    case emptyPassphrase
    /// Key derivation failed with this message from the library.
    case derivationFailed(String)
    /// The key at this 1-based position is not valid base64.
    case notBase64(position: Int)
    /// The key at this 1-based position is not 16, 24 or 32 bytes long.
    case badLength(position: Int, byteCount: Int)
    case noKeys
    case tooMany(limit: Int)
    /// The file starts with `[` but is not a JSON array of strings.
    case badJSON
    case unreadable(path: String, reason: String)
}

extension KeyMaterialError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .emptyPassphrase: "the passphrase is empty"
        case .derivationFailed(let message): "failed to derive a key from the passphrase: \(message)"
        case .notBase64(let position): "gossip key \(position) is not valid base64"
        case .badLength(let position, let byteCount):
            "gossip key \(position) is \(byteCount) bytes long, expected 16, 24 or 32 bytes in base64"
        case .noKeys: "no gossip keys found"
        case .tooMany(let limit): "found more than \(limit) gossip keys"
        case .unreadable(let path, let reason): "\(path) cannot be read: \(reason)"
        case .badJSON: "the key file starts with '[' but is not a JSON array of base64 strings"
        }
    }
}

extension GossipKey {
    /// - Parameter position: The key's 1-based position in its list. Errors report this instead of the key.
    package init(base64: String, position: Int = 1) throws(KeyMaterialError) {
        guard let bytes = Base64Text.decode(base64.utf8) else { throw .notBase64(position: position) }
        guard let key = GossipKey(bytes: bytes) else { throw .badLength(position: position, byteCount: bytes.count) }
        self = key
    }

    package var base64: String { Base64Text.encode(bytes) }

    /// Parses a list of base64 keys, primary first.
    package static func list(_ texts: [String]) throws(KeyMaterialError) -> [GossipKey] {
        guard !texts.isEmpty else { throw .noKeys }
        guard texts.count <= KeyRing.maxKeys else { throw .tooMany(limit: KeyRing.maxKeys) }
        var keys: [GossipKey] = []
        for (index, text) in texts.enumerated() { keys.append(try GossipKey(base64: text, position: index + 1)) }
        return keys
    }

    /// Parses a key file: a JSON array of base64 strings as in serf's keyring, or one key per line with `#` comments.
    package static func list(file: Data) throws(KeyMaterialError) -> [GossipKey] {
        let text = String(decoding: file, as: UTF8.self)
        if text.drop(while: \.isWhitespace).first == "[" {
            let texts: [String]
            do {
                texts = try JSONDecoder().decode([String].self, from: file)
            } catch {
                throw .badJSON
            }
            return try list(texts)
        }
        let lines = text.split(whereSeparator: \.isNewline).map { line in
            String(line.prefix { $0 != "#" }.filter { !$0.isWhitespace })
        }
        return try list(lines.filter { !$0.isEmpty })
    }
}

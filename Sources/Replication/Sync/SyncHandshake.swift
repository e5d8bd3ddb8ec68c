import Cryptography

/// One side of the sync handshake: its hello, and the key agreement.
///
///     shared    = X25519(own private key, other public key)
///     key       = HKDF-SHA256(shared, salt: nonce of dialler || nonce of acceptor, info, 32 bytes)
///     info      = "regdns/sync/1" || length of label || label || SHA-256(hello of dialler)
///                 || SHA-256(hello of acceptor) || direction (0 from the dialler, 1 from the acceptor)
///
/// The gossip key is not an input, because the two sides may have different primary keys during a rotation. Each hello
/// is encrypted with its sender's gossip key and bound to the label, so an outsider cannot forge or modify one. A
/// replayed hello is useless without its private key.
struct SyncHandshake: Sendable {
    let hello: HelloFrame
    /// The encoded hello.
    let bytes: [UInt8]
    /// Nil in a cluster without keys.
    private let privateKey: X25519PrivateKey?

    /// The nonce and key must be used for one stream only.
    init(node: String, origin: UInt64, digest: DigestFrame, nonce: [UInt8], privateKey: X25519PrivateKey?) {
        hello = HelloFrame(
            versions: Frame.version...Frame.version, node: node, origin: origin, nonce: nonce,
            publicKey: privateKey?.publicKey ?? [], digest: digest)
        bytes = Frame(.hello(hello)).encoded()
        self.privateKey = privateKey
    }

    /// Decodes a peer's hello and checks its versions.
    static func read(_ bytes: [UInt8]) throws(SyncStreamError) -> HelloFrame {
        let frame: Frame
        do throws(FrameError) {
            frame = try Frame(decoding: bytes)
        } catch {
            throw .frame(error)
        }
        guard case .hello(let hello) = frame.body else { throw .unexpected(frame.name) }
        guard hello.versions.contains(Frame.version) else { throw .versions(hello.versions) }
        return hello
    }

    /// Derives the ciphers for both directions.
    ///
    /// - Parameters:
    ///   - other: The peer's encoded hello, exactly as received.
    ///   - isDialler: Whether this side opened the stream.
    func agree(
        with other: [UInt8], isDialler: Bool, label: [UInt8]
    ) throws(SyncStreamError) -> (sends: SyncCipher, receives: SyncCipher) {
        let peerHello = try Self.read(other)
        let (sends, receives): (SyncCipher.Direction, SyncCipher.Direction) =
            isDialler ? (.fromDialler, .fromAcceptor) : (.fromAcceptor, .fromDialler)
        guard let privateKey else {
            guard peerHello.publicKey.isEmpty else { throw .badKey }
            return (SyncCipher(checking: sends), SyncCipher(checking: receives))
        }
        guard !peerHello.publicKey.isEmpty else { throw .plainRefused }
        do {
            let shared = try privateKey.sharedSecret(with: peerHello.publicKey)
            let (nonces, hellos) =
                isDialler
                ? (hello.nonce + peerHello.nonce, [bytes, other]) : (peerHello.nonce + hello.nonce, [other, bytes])
            var info = Array("regdns/sync/1".utf8) + [UInt8(truncatingIfNeeded: label.count)] + label
            for hello in hellos { info += HashFunction.sha256.digest(hello) }
            func cipher(_ direction: SyncCipher.Direction) throws(CryptographyError) -> SyncCipher {
                let key = try HKDF().key(of: shared, salt: nonces, info: info + [direction.rawValue], count: 32)
                return SyncCipher(try AESGCM(key: key))
            }
            return (try cipher(sends), try cipher(receives))
        } catch {
            throw .badKey
        }
    }
}

extension SyncHandshake {
    /// Creates a handshake with a new nonce and, if `isSealed`, a new key pair, both from the system generator.
    static func fresh(node: String, origin: UInt64, digest: DigestFrame, isSealed: Bool) -> SyncHandshake {
        SyncHandshake(
            node: node, origin: origin, digest: digest, nonce: .random(count: HelloFrame.nonceBytes),
            privateKey: isSealed ? X25519PrivateKey() : nil)
    }
}

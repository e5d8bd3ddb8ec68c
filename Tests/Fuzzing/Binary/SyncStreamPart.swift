import Cryptography
import NIOCore
import NIOEmbedded
import RegistryStore

@testable import Replication

/// A byte of options, and a sync stream: the peer's hello, then records in plaintext, each after a three-byte length.
/// The records must arrive as they were sent, and a record that skipped the cipher must be rejected.
struct SyncStreamPart: FuzzPart {
    private static let maxRecordBytes = 1_024

    func seeds() throws -> [[UInt8]] {
        try [UInt8(0), 1].map { options in
            let hello = try Self.handshake(node: "peer", isSealed: options == 1).bytes
            return [options] + [hello, [1, 0xd0], [0, 0x10], [0, 5]].flatMap { [0] + FuzzInput.chunk($0) }
        }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let isSealed = input.byte() & 1 != 0
        let stream = input.rest()
        let parts = try Self.split(stream)
        var joined = ByteBuffer()
        for part in parts {
            try StreamFrameEncoder(limit: Self.maxRecordBytes).encode(data: ByteBuffer(bytes: part), out: &joined)
        }
        try check(stream.starts(with: joined.readableBytesView), "the records are not the start of the stream")

        let (local, peer) = isSealed ? try Self.sealedNodes.get() : try Self.plainNodes.get()
        guard let hello = parts.first, (try? local.agree(with: hello, isDialler: true, label: [])) != nil else {
            return
        }
        var sender = try peer.agree(with: local.bytes, isDialler: false, label: []).sends
        let receiver = try local.agree(with: peer.bytes, isDialler: true, label: []).receives
        var reader = SyncRecordReader(cipher: receiver, maxMessageBytes: 64)
        var expected: [UInt8] = []
        for record in parts.dropFirst() {
            var copy = reader
            try check(!isSealed || (try? copy.append(record)) == nil, "accepted a record that was not encrypted")
            expected += record.dropFirst()
            let message: [UInt8]?
            do {
                message = try reader.append(sender.seal(record))
            } catch {
                let isValid = record.first == 0 || record.first == 1 && record.count > 1
                return try check(!isValid || expected.count > 64, "rejected a valid record: \(error)")
            }
            try checkEqual(message, record.first == 0 ? expected : nil, "message")
            try checkEqual(reader.isInMessage, message == nil, "message in progress")
            if message != nil { expected = [] }
        }
    }

    private static func split(_ stream: [UInt8]) throws -> [[UInt8]] {
        let channel = EmbeddedChannel(handler: ByteToMessageHandler(StreamFrameDecoder(limit: maxRecordBytes)))
        defer { _ = try? channel.finish() }
        // A record that is too long is an error, but those before it are still delivered.
        _ = try? channel.writeInbound(ByteBuffer(bytes: stream))
        var parts: [[UInt8]] = []
        while let part = try channel.readInbound(as: ByteBuffer.self) { parts.append(Array(part.readableBytesView)) }
        return parts
    }

    private static let plainNodes = nodes(isSealed: false)
    private static let sealedNodes = nodes(isSealed: true)

    private static func nodes(isSealed: Bool) -> Result<(SyncHandshake, SyncHandshake), any Error> {
        Result { (try handshake(node: "local", isSealed: isSealed), try handshake(node: "peer", isSealed: isSealed)) }
    }

    private static func handshake(node: String, isSealed: Bool) throws -> SyncHandshake {
        let secret = SecretBytes([UInt8](repeating: UInt8(node.count), count: 32))
        return SyncHandshake(
            node: node, origin: 1, digest: DigestFrame(clock: 1, summary: ReplicaSummary(context: 1, entries: 2)),
            nonce: Array(repeating: 3, count: HelloFrame.nonceBytes),
            privateKey: isSealed ? try X25519PrivateKey(secret) : nil)
    }
}

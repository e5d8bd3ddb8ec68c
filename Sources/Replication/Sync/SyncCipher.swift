import Basics
import Cryptography

/// Protects the records in one direction of a sync stream, with AES-256-GCM and a counter nonce. Without gossip keys it
/// uses a checksum of the counter, direction and data instead. Both detect records that are modified, truncated,
/// replayed, dropped or misdirected.
struct SyncCipher: Sendable {
    /// The sender of the records: the node that opened the stream, or the one that accepted it.
    enum Direction: UInt8, Sendable {
        case fromDialler = 0
        case fromAcceptor = 1
    }

    private enum Protection: Sendable {
        case seal(AESGCM)
        case checksum(Direction)
    }

    private let protection: Protection
    /// The sequence number of the next record.
    private var counter: UInt64 = 0

    init(_ cipher: AESGCM) { protection = .seal(cipher) }

    init(checking direction: Direction) { protection = .checksum(direction) }

    private static let checksumBytes = 4

    /// Protects the next record.
    mutating func seal(_ text: [UInt8]) throws(SyncStreamError) -> [UInt8] {
        let number = try next()
        switch protection {
        case .seal(let cipher):
            do {
                return try cipher.seal(text, nonce: Self.nonce(number))
            } catch {
                throw .unsealable("\(error)")
            }
        case .checksum(let direction):
            return text + Self.checksum(of: text[...], number, direction).bytes
        }
    }

    /// Verifies the next record and returns its plaintext.
    mutating func open(_ record: [UInt8]) throws(SyncStreamError) -> [UInt8] {
        let number = try next()
        switch protection {
        case .seal(let cipher):
            do {
                return try cipher.open(record[...], nonce: Self.nonce(number))
            } catch {
                throw .notAuthentic(record: number)
            }
        case .checksum(let direction):
            let text = record.dropLast(Self.checksumBytes)
            guard record.count >= Self.checksumBytes,
                Self.checksum(of: text, number, direction).bytes == Array(record.suffix(Self.checksumBytes))
            else { throw .notAuthentic(record: number) }
            return Array(text)
        }
    }

    private mutating func next() throws(SyncStreamError) -> UInt64 {
        guard counter < .max else { throw .unsealable("too many records") }
        counter += 1
        return counter - 1
    }

    /// Returns the 12-byte GCM nonce: four zero bytes and the big-endian record number.
    private static func nonce(_ number: UInt64) -> [UInt8] { [0, 0, 0, 0] + number.bytes }

    private static func checksum(of text: ArraySlice<UInt8>, _ number: UInt64, _ direction: Direction) -> UInt32 {
        var sum = CRC32(.castagnoli)
        sum.append((number.bytes + [direction.rawValue])[...])
        sum.append(text)
        return sum.value
    }
}

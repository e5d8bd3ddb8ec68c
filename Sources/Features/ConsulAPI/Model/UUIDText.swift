import Basics
import RegistryStore

/// Generates UUID strings (RFC 9562).
enum UUIDText {
    /// Returns a random UUID (section 5.4).
    static func random() -> String { text((0..<16).map { _ in .random(in: 0...255) }, version: 4) }

    /// Returns a UUID derived from a name, which is the same on every node (section 5.8).
    static func named(_ name: String) -> String {
        var hash = KeyedHash(.shared)
        hash.append(name)
        let high = hash.value()
        hash.append(high)
        let bytes = [high, hash.value()].flatMap { half in
            stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: half >> UInt64($0)) }
        }
        return text(bytes, version: 8)
    }

    private static func text(_ bytes: [UInt8], version: UInt8) -> String {
        var bytes = bytes
        // Set the version (section 4.2) and the variant, binary 10 (section 4.1).
        bytes[6] = bytes[6] & 0x0f | version << 4
        bytes[8] = bytes[8] & 0x3f | 0x80
        let digits = HexText.lower(bytes)
        let ends = [8, 12, 16, 20, 32]
        return zip([0] + ends, ends).map { start, end in
            String(decoding: digits.utf8.dropFirst(start).prefix(end - start), as: UTF8.self)
        }.joined(separator: "-")
    }
}

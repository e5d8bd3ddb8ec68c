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
        let low = hash.value()
        let bytes = (0..<16).map { UInt8(truncatingIfNeeded: ($0 < 8 ? high : low) &>> UInt64(56 - $0 % 8 * 8)) }
        return text(bytes, version: 8)
    }

    private static func text(_ bytes: [UInt8], version: UInt8) -> String {
        var bytes = bytes
        // Set the version (section 4.2) and the variant, binary 10 (section 4.1).
        bytes[6] = bytes[6] & 0x0f | version << 4
        bytes[8] = bytes[8] & 0x3f | 0x80
        var text: [UInt8] = []
        text.reserveCapacity(36)
        for (index, byte) in bytes.enumerated() {
            if index == 4 || index == 6 || index == 8 || index == 10 { text.append(UInt8(ascii: "-")) }
            text.append(HexText.lowerDigit(byte >> 4))
            text.append(HexText.lowerDigit(byte & 15))
        }
        return String(decoding: text, as: UTF8.self)
    }
}

import Basics

extension UInt32 {
    var bigEndianBytes: [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: self >> $0) } }

    /// Returns nil unless there are exactly four bytes.
    init?(bigEndianBytes bytes: ArraySlice<UInt8>) {
        guard bytes.count == 4 else { return nil }
        self = bytes.reduce(0) { $0 << 8 | UInt32($1) }
    }
}

/// Type 7: several messages in one packet.
package enum Compound {
    /// The maximum number of parts to write. memberlist 0.2.2 indexes their lengths with eight bits and corrupts 128 or
    /// more.
    package static let maxPartsWritten = 127
    /// The framing bytes of the wrapper and of each part.
    package static let overhead = 2
    package static let partOverhead = 2

    /// - Throws: `limitExceeded` if there are too many parts or one is too long.
    package static func encode(_ parts: [[UInt8]]) throws(GossipWireError) -> [UInt8] {
        guard parts.count <= maxPartsWritten else { throw .limitExceeded(.parts, limit: maxPartsWritten) }
        var bytes = [MessageType.compound.rawValue, UInt8(parts.count)]
        for part in parts {
            guard let length = UInt16(exactly: part.count) else { throw .limitExceeded(.partBytes, limit: 0xffff) }
            bytes += [UInt8(length >> 8), UInt8(length & 0xff)]
        }
        for part in parts { bytes += part }
        return bytes
    }

    /// Returns the complete parts and the number that were cut off.
    static func decode(_ bytes: ArraySlice<UInt8>) throws(GossipWireError) -> (parts: [ArraySlice<UInt8>], lost: Int) {
        guard let count = bytes.first.map({ Int($0) }) else { throw .truncated(needed: 2) }
        let lengths = bytes.dropFirst().prefix(count * 2)
        guard lengths.count == count * 2 else { throw .truncated(needed: 2 + count * 2) }
        var rest = bytes.dropFirst(1 + count * 2)
        var parts: [ArraySlice<UInt8>] = []
        for part in 0..<count {
            let index = lengths.startIndex + part * 2
            let length = Int(lengths[index]) << 8 | Int(lengths[index + 1])
            guard length <= rest.count else { return (parts, count - part) }
            parts.append(rest.prefix(length))
            rest = rest.dropFirst(length)
        }
        return (parts, 0)
    }
}

/// Type 12: a checksum of the rest of the packet. Recognised only as the outermost wrapper.
package enum Checksum {
    package static let overhead = 5

    package static func encode(_ bytes: [UInt8]) -> [UInt8] {
        [MessageType.checksum.rawValue] + CRC32.of(bytes[...]).bigEndianBytes + bytes
    }

    /// Verifies the checksum and returns the bytes after it, or nil if the packet has no checksum.
    static func decode(_ bytes: [UInt8]) throws(GossipWireError) -> [UInt8]? {
        guard bytes.first == MessageType.checksum.rawValue, bytes.count >= overhead else { return nil }
        let rest = bytes[overhead...]
        guard UInt32(bigEndianBytes: bytes[1..<overhead]) == CRC32.of(rest) else { throw .badChecksum }
        guard !rest.isEmpty else { throw .empty }
        return Array(rest)
    }
}

/// Type 9: an LZW-compressed message.
package enum Compression {
    /// The maximum total decompressed bytes per packet.
    package static let packetLimit = 65_536

    package static func encode(_ bytes: [UInt8]) -> [UInt8] {
        var writer = MessagePackWriter(type: MessageType.compress.rawValue)
        writer.map(2)
        writer.field(.algo, number: UInt8(0))
        writer.field(.buf, bytes: LZW.encode(bytes))
        return writer.bytes
    }

    /// - Throws: `truncated` if the map is incomplete, or `empty` if it contains no data.
    static func decode(_ reader: inout MessagePackReader, limit: Int) throws(GossipWireError) -> [UInt8] {
        var algorithm: UInt64 = 0
        var buffer: [UInt8]?
        try reader.fields { (field, reader) throws(GossipWireError) in
            switch field {
            case .algo: algorithm = try reader.number(field)
            case .buf: buffer = try reader.bytes(field)
            default: try reader.skip()
            }
        }
        guard algorithm == 0 else { throw .unknownCompression(algorithm) }
        let plain = try LZW.decode(buffer ?? [], limit: limit)
        guard !plain.isEmpty else { throw .empty }
        return plain
    }
}

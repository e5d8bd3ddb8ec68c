import NIOCore
import RegistryStore

/// Hand-written protobuf encoding for the most frequent messages, which avoids message objects and uses one buffer.
///
/// Fields that are zero or empty are omitted, as in proto3.
extension ByteBuffer {
    mutating func writeVarint(_ value: UInt64) {
        // Writing byte by byte to the buffer would cost ten times as much, and the IDs in each header are ten bytes
        // long.
        writeWithOutputRawSpan(minimumWritableBytes: 10) { bytes in
            var rest = value
            while rest > 0x7f {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
                rest >>= 7
            }
            bytes.append(UInt8(truncatingIfNeeded: rest))
        }
    }

    /// Reads a varint. Returns nil if it is truncated or longer than nine bytes, as only negative numbers are. The
    /// reader index is then unspecified.
    mutating func readVarint() -> UInt64? {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 63, by: 7) {
            guard let byte = readInteger(as: UInt8.self) else { return nil }
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 { return value }
        }
        return nil
    }

    /// Writes a varint field. A field's tag is `number << 3 | wireType`, where 0 is a varint and 2 is length-delimited.
    mutating func writeField(_ number: UInt64, _ value: UInt64) {
        guard value != 0 else { return }
        writeVarint(number << 3)
        writeVarint(value)
    }

    mutating func writeField(_ number: UInt64, _ value: Int64) { writeField(number, UInt64(bitPattern: value)) }

    mutating func writeField(_ number: UInt64, _ value: Bool) { writeField(number, value ? UInt64(1) : 0) }

    mutating func writeField(_ number: UInt64, _ bytes: [UInt8]) {
        guard !bytes.isEmpty else { return }
        writeVarint(number << 3 | 2)
        writeVarint(UInt64(bytes.count))
        writeBytes(bytes)
    }

    /// Writes the tag and length of an embedded message.
    mutating func writeMessageStart(_ number: UInt64, bytes: Int) {
        writeVarint(number << 3 | 2)
        writeVarint(UInt64(bytes))
    }
}

/// The encoded sizes of protobuf fields.
enum WireSize {
    /// One byte per 7 significant bits, rounded up: `(64 - leadingZeros + 6) / 7`.
    static func varint(_ value: UInt64) -> Int { (70 - max(1, value).leadingZeroBitCount) / 7 }

    static func field(_ number: UInt64, _ value: UInt64) -> Int {
        value == 0 ? 0 : varint(number << 3) + varint(value)
    }

    static func field(_ number: UInt64, _ value: Int64) -> Int { field(number, UInt64(bitPattern: value)) }

    static func field(_ number: UInt64, bytes count: Int) -> Int { count == 0 ? 0 : message(number, bytes: count) }

    static func message(_ number: UInt64, bytes count: Int) -> Int {
        varint(number << 3) + varint(UInt64(count)) + count
    }
}

/// A hand-encoded `ResponseHeader`.
struct WireHeader {
    /// The encoded cluster ID and member ID, which are the same in all of a node's headers.
    let ids: [UInt8]
    let revision: Int64

    static func ids(clusterID: UInt64, memberID: UInt64) -> [UInt8] {
        var buffer = ByteBuffer()
        buffer.writeField(1, clusterID)
        buffer.writeField(2, memberID)
        return Array(buffer.readableBytesView)
    }

    private var bytes: Int {
        ids.count + WireSize.field(3, revision) + WireSize.field(4, V3Context.raftTerm)
    }

    /// Writes the header as field 1, its field number in every response.
    func write(into buffer: inout ByteBuffer) {
        buffer.writeMessageStart(1, bytes: bytes)
        buffer.writeBytes(ids)
        buffer.writeField(3, revision)
        buffer.writeField(4, V3Context.raftTerm)
    }
}

/// A hand-encoded `KeyValue`.
struct WireKeyValue {
    let key: [UInt8]
    var createRevision: Int64 = 0
    let modRevision: Int64
    var version: Int64 = 0
    var value: [UInt8] = []
    var lease: Int64 = 0

    var bytes: Int {
        WireSize.field(1, bytes: key.count) + WireSize.field(2, createRevision) + WireSize.field(3, modRevision)
            + WireSize.field(4, version) + WireSize.field(5, bytes: value.count) + WireSize.field(6, lease)
    }

    func write(_ number: UInt64, into buffer: inout ByteBuffer) {
        buffer.writeMessageStart(number, bytes: bytes)
        buffer.writeField(1, key)
        buffer.writeField(2, createRevision)
        buffer.writeField(3, modRevision)
        buffer.writeField(4, version)
        buffer.writeField(5, value)
        buffer.writeField(6, lease)
    }
}

extension V3Context {
    func wireHeader(_ revision: Int64) -> WireHeader {
        WireHeader(ids: headerIDs, revision: keyspace.index(of: revision))
    }

    /// Converts an entry to a `WireKeyValue`.
    func wireKeyValue(_ entry: Entry, withValue: Bool = true) -> WireKeyValue {
        WireKeyValue(
            key: entry.key, createRevision: keyspace.index(of: entry.createRevision),
            modRevision: keyspace.index(of: entry.modRevision), version: entry.putCount,
            value: withValue ? registry.value(of: entry) : [], lease: leaseNumber(entry.lease))
    }
}

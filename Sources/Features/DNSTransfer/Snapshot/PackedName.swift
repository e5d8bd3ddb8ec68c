import Basics
import DNSWire

/// One owner name with all its records, as `RecordTable` stores it.
///
/// Layout: the length of the key (1 byte), the key, then for each record its type (2 bytes), TTL (4), the length of its
/// RDATA (2) and the uncompressed RDATA.
struct PackedName: Equatable {
    let bytes: ArraySlice<UInt8>

    private static let recordHeaderSize = 8

    init(bytes: ArraySlice<UInt8>) { self.bytes = bytes }

    /// Returns nil if there are no records.
    init?(key: [UInt8], rrsets: [SnapshotRRset]) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(key.count + 128)
        bytes.append(UInt8(truncatingIfNeeded: key.count))
        bytes.append(contentsOf: key)
        func append(_ value: some FixedWidthInteger) {
            for shift in stride(from: value.bitWidth - 8, through: 0, by: -8) {
                bytes.append(UInt8(truncatingIfNeeded: value >> shift))
            }
        }
        for rrset in rrsets {
            for rdata in rrset.rdata {
                append(rrset.type.rawValue)
                append(rrset.ttl)
                append(UInt16(truncatingIfNeeded: rdata.count))
                bytes.append(contentsOf: rdata)
            }
        }
        guard bytes.count > 1 + key.count else { return nil }
        self.bytes = bytes[...]
    }

    /// Returns the sort key of a name: its labels from the root down, each after its length. The key of a name is a
    /// prefix of the keys of all names below it.
    static func key(of name: [UInt8]) -> [UInt8] { reversingLabels(name.dropLast(), terminator: false) }

    /// Returns the wire format of the name that has this sort key.
    static func name(ofKey key: ArraySlice<UInt8>) -> [UInt8] { reversingLabels(key, terminator: true) }

    private static func reversingLabels(_ labels: ArraySlice<UInt8>, terminator: Bool) -> [UInt8] {
        var result = [UInt8](repeating: 0, count: labels.count + (terminator ? 1 : 0))
        var (start, end) = (labels.startIndex, labels.count)
        while start < labels.endIndex {
            let size = 1 + Int(labels[start])
            end -= size
            for offset in 0..<size { result[end + offset] = labels[start + offset] }
            start += size
        }
        return result
    }

    private var keyEnd: Int { bytes.startIndex + 1 + Int(bytes[bytes.startIndex]) }

    var key: ArraySlice<UInt8> { bytes[(bytes.startIndex + 1)..<keyEnd] }

    /// The owner name in wire format.
    var name: [UInt8] { Self.name(ofKey: key) }

    var recordCount: Int {
        var (count, start) = (0, keyEnd)
        while start < bytes.endIndex { (count, start) = (count + 1, recordEnd(start)) }
        return count
    }

    var records: [ResourceRecord] {
        guard let owner = try? DomainName(wire: name) else { return [] }
        var records: [ResourceRecord] = []
        var start = keyEnd
        while start < bytes.endIndex {
            let end = recordEnd(start)
            records.append(
                ResourceRecord(
                    owner: owner, type: RRType(rawValue: word(at: start)),
                    ttl: UInt32(word(at: start + 2)) << 16 | UInt32(word(at: start + 4)),
                    rdata: Array(bytes[(start + Self.recordHeaderSize)..<end])))
            start = end
        }
        return records
    }

    /// A hash that is the same in every process. It is mixed well enough to be summed with others.
    var digest: UInt64 {
        var mixer = SplitMix64(seed: FNV1a(bytes).value)
        return mixer.next()
    }

    private func recordEnd(_ start: Int) -> Int { start + Self.recordHeaderSize + Int(word(at: start + 6)) }

    private func word(at offset: Int) -> UInt16 { UInt16(bytes[offset]) << 8 | UInt16(bytes[offset + 1]) }
}

/// The records of one type at a name of a snapshot.
struct SnapshotRRset: Equatable {
    let type: RRType
    var ttl: UInt32
    var rdata: [[UInt8]]
}

import Basics
import DNSWire

/// The serial reports that a node advertises in its gossip metadata.
///
/// The encoding is Base64 of 10 bytes per zone: a 16-bit hash of the apex, `highest` and `outdated`, in network order.
/// Zones with the same hash take each other's reports, which only makes their serials advance further.
struct SerialTag: Hashable, Sendable {
    /// The number of zones that fit in the metadata.
    static let maxZones = 8
    private static let entrySize = 10

    private var entries: [Entry] = []

    private struct Entry: Hashable {
        let zone: UInt16
        let report: SerialCounter.Report
    }

    init() {}

    /// Decodes a peer's tag. An invalid tag has no reports.
    init(_ text: String) {
        guard let bytes = Base64Text.decode(Array(text.utf8)), bytes.count.isMultiple(of: Self.entrySize) else {
            return
        }
        func number(_ start: Int, _ count: Int) -> UInt32 {
            bytes[start..<start + count].reduce(0) { $0 << 8 | UInt32($1) }
        }
        entries = stride(from: 0, to: bytes.count, by: Self.entrySize).map { start in
            Entry(
                zone: UInt16(truncatingIfNeeded: number(start, 2)),
                report: .init(highest: Serial(number(start + 2, 4)), outdated: Serial(number(start + 6, 4))))
        }
    }

    /// The encoded tag, or nil if it has no reports.
    var text: String? {
        func bytes(_ value: UInt32) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) } }
        var encoded: [UInt8] = []
        for entry in entries {
            encoded += bytes(UInt32(entry.zone)).suffix(2)
            encoded += bytes(entry.report.highest.value) + bytes(entry.report.outdated.value)
        }
        return encoded.isEmpty ? nil : Base64Text.encode(encoded)
    }

    mutating func add(_ report: SerialCounter.Report, for apex: OwnerName) {
        entries.append(Entry(zone: Self.hash(apex), report: report))
    }

    func reports(for apex: OwnerName) -> [SerialCounter.Report] {
        let zone = Self.hash(apex)
        return entries.filter { $0.zone == zone }.map(\.report)
    }

    private static func hash(_ apex: OwnerName) -> UInt16 { UInt16(truncatingIfNeeded: FNV1a(apex.wire).value >> 24) }
}

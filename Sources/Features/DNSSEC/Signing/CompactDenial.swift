import DNSServer
import DNSWire

/// Builds the single NSEC record of Compact Denial of Existence (RFC 9824).
struct CompactDenial {
    let zone: OwnerName
    let ttl: UInt32

    private static let maxNameBytes = 255
    private static let maxLabelBytes = 63

    /// The record for a name that has `types`, or only NXNAME if it does not exist (§3.1, §3.2).
    func record(at name: OwnerName, types: [RRType]) -> Zone.RRset {
        record(name, next: (try? name.prepending(label: [0])) ?? nameAfterSubtree(of: name), types: types)
    }

    /// The record for an unsigned delegation. Its next name must not be in the child zone (§3.4).
    func record(atDelegation name: OwnerName) -> Zone.RRset {
        record(name, next: nameAfterSubtree(of: name), types: [.ns])
    }

    private func record(_ owner: OwnerName, next: OwnerName, types: [RRType]) -> Zone.RRset {
        Zone.RRset(
            owner: owner, type: .nsec, ttl: ttl, rdata: [next.wire + TypeBitmap.encode(types + [.rrsig, .nsec])])
    }

    /// Returns the first name in canonical order after `name` and all names below it (RFC 4471 §3.1.2). The apex
    /// follows the last possible name.
    private func nameAfterSubtree(of name: OwnerName) -> OwnerName {
        var name = name
        while name != zone, let parent = name.parent {
            var label = Array(name.wire.dropFirst().prefix(name.wire.count - parent.wire.count - 1))
            if label.count < Self.maxLabelBytes, name.wire.count < Self.maxNameBytes {
                label.append(0)
            } else {
                while label.last == .max { label.removeLast() }
                // Upper-case letters sort as lower-case ones, so "[" follows "@".
                if let last = label.popLast() { label.append(last == UInt8(ascii: "@") ? UInt8(ascii: "[") : last + 1) }
            }
            if let sibling = try? parent.prepending(label: label) { return sibling }
            name = parent
        }
        return zone
    }
}

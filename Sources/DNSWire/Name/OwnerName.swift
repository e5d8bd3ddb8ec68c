/// A lowercase domain name in uncompressed wire format, for use as an index key (RFC 4343).
///
/// It holds 1 to 255 octets, in labels of 1 to 63. ASCII letters are lowercased on creation, so equality, hashing and
/// ordering need no case folding. Use `DomainName` to preserve letter case.
public struct OwnerName: Hashable, Sendable {
    /// The name in wire format, including the terminating zero octet.
    public let wire: [UInt8]

    /// The name of the root: one zero octet.
    public static let root = OwnerName(trusted: [0])

    init(trusted wire: [UInt8]) { self.wire = wire }

    /// Creates a lowercased name from wire format. Throws unless `wire` is exactly one uncompressed name.
    public init(wire: [UInt8]) throws(WireError) {
        try NameBytes.validate(wire)
        var folded = wire
        NameBytes.fold(&folded)
        self.wire = folded
    }

    /// Parses dotted text with `\.` and `\DDD` escapes. The trailing dot is optional, and `.` is the root. Octets above
    /// 127 are left unchanged (UTF-8, no IDNA).
    public init(_ text: String) throws(WireError) {
        var wire = try NameText.wire(text)
        NameBytes.fold(&wire)
        self.wire = wire
    }

    /// Whether this is the root name.
    public var isRoot: Bool { wire.count == 1 }

    /// The number of labels, excluding the root. O(labels).
    public var labelCount: Int { NameBytes.labelCount(wire) }

    /// The labels from left to right, excluding the root.
    public var labels: NameLabels { NameLabels(wire: wire) }

    /// True when this name is `other` or below it. O(length), no allocation.
    public func isSubdomain(of other: OwnerName) -> Bool { NameBytes.isSuffix(other.wire, of: wire) }

    /// The name without its first label; nil for the root. Allocates.
    public var parent: OwnerName? { isRoot ? nil : droppingFirst(1) }

    /// The name without its first `labels` labels; the root when there are not that many. Allocates.
    public func droppingFirst(_ labels: Int) -> OwnerName {
        OwnerName(trusted: Array(wire[NameBytes.offset(afterLabels: labels, in: wire)...]))
    }

    /// Returns the child name with the given label, lowercased. Throws if the label is empty or a length limit is
    /// exceeded.
    public func prepending(label: some Collection<UInt8>) throws(WireError) -> OwnerName {
        var result = try NameBytes.prepending(label, to: wire)
        NameBytes.fold(&result)
        return OwnerName(trusted: result)
    }
}

extension OwnerName {
    /// Hashes eight octets at a time. Names are self-terminating, so the length need not be hashed.
    public func hash(into hasher: inout Hasher) {
        let octets = wire.span.octets
        var at = 0
        while at &+ 8 <= octets.byteCount {
            hasher.combine(octets.uint64(at: at))
            at &+= 8
        }
        var rest: UInt64 = 0
        while at < octets.byteCount {
            rest = rest << 8 | UInt64(octets.octet(at: at))
            at &+= 1
        }
        hasher.combine(rest)
    }
}

extension OwnerName: Comparable {
    /// Canonical order: label by label from the root, as unsigned octets, shorter first (RFC 4034 §6.1).
    public static func < (a: OwnerName, b: OwnerName) -> Bool {
        let aLabels = Array(a.labels)
        let bLabels = Array(b.labels)
        for (left, right) in zip(aLabels.reversed(), bLabels.reversed()) where !left.elementsEqual(right) {
            return left.lexicographicallyPrecedes(right)
        }
        return aLabels.count < bLabels.count
    }
}

extension OwnerName: CustomStringConvertible {
    /// The name as escaped text with a trailing dot, or `.` for the root.
    public var description: String { NameText.format(wire) }

    /// The name as text without the trailing dot, as users write it in settings, or `.` for the root.
    public var textWithoutFinalDot: String { isRoot ? "." : String(description.dropLast()) }
}

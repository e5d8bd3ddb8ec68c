/// A domain name that preserves letter case, for names in RDATA, forwarded answers and echoed questions.
///
/// It holds 1 to 255 octets in uncompressed wire format. Equality is case-sensitive; compare `folded` to test whether
/// two names are equivalent (RFC 4343).
public struct DomainName: Hashable, Sendable {
    /// The name in wire format, including the terminating zero octet.
    public let wire: [UInt8]

    /// The name of the root: one zero octet.
    public static let root = DomainName(trusted: [0])

    init(trusted wire: [UInt8]) { self.wire = wire }

    /// Creates a name from wire format. Throws unless `wire` is exactly one uncompressed name.
    public init(wire: [UInt8]) throws(WireError) {
        try NameBytes.validate(wire)
        self.wire = wire
    }

    /// Parses dotted text with `\.` and `\DDD` escapes. The trailing dot is optional, and `.` is the root.
    public init(_ text: String) throws(WireError) {
        self.wire = try NameText.wire(text)
    }

    /// Creates a name from an `OwnerName`, which is already lowercase.
    public init(_ owner: OwnerName) {
        self.wire = owner.wire
    }

    /// Whether this is the root name.
    public var isRoot: Bool { wire.count == 1 }

    /// The number of labels, excluding the root. O(labels).
    public var labelCount: Int { NameBytes.labelCount(wire) }

    /// The labels from left to right, excluding the root.
    public var labels: NameLabels { NameLabels(wire: wire) }

    /// The name in lower case, to look it up or to compare it.
    public var folded: OwnerName {
        var result = wire
        NameBytes.fold(&result)
        return OwnerName(trusted: result)
    }
}

extension DomainName: CustomStringConvertible {
    /// The name as escaped text with a trailing dot, or `.` for the root.
    public var description: String { NameText.format(wire) }
}

/// Wire-format helpers shared by `OwnerName` and `DomainName`.
///
/// An uncompressed name is a sequence of length-prefixed labels of 1 to 63 octets, terminated by a zero octet, and is
/// at most 255 octets long (RFC 1035 §3.1).
enum NameBytes {
    /// The longest name in wire form, the closing zero included.
    static let maxLength = 255
    /// The longest label.
    static let maxLabelLength = 63

    /// Checks that `wire` is exactly one uncompressed name. O(labels).
    static func validate(_ wire: [UInt8]) throws(WireError) {
        guard wire.count <= maxLength else { throw .nameTooLong(offset: maxLength) }
        var at = 0
        while at < wire.count {
            let length = Int(wire[at])
            if length == 0 {
                guard at == wire.count - 1 else { throw .trailingOctets(offset: at + 1) }
                return
            }
            if length > maxLabelLength {
                throw length >= 0xc0 ? .badPointer(offset: at) : .reservedLabelType(offset: at)
            }
            at += length + 1
        }
        throw .truncated(offset: wire.count)
    }

    /// Lower-cases ASCII letters. Length octets are at most 63 and therefore never letters.
    static func fold(_ wire: inout [UInt8]) {
        for index in wire.indices where isUpper(wire[index]) { wire[index] |= 0x20 }
    }

    static func isUpper(_ octet: UInt8) -> Bool { octet &- 0x41 < 26 }

    static func labelCount(_ wire: [UInt8]) -> Int {
        var count = 0
        var at = 0
        while at < wire.count, wire[at] != 0 {
            at += Int(wire[at]) + 1
            count += 1
        }
        return count
    }

    /// Returns the offset after the first `labels` labels, or the offset of the terminating zero if there are fewer.
    static func offset(afterLabels labels: Int, in wire: [UInt8]) -> Int {
        var at = 0
        var left = labels
        while left > 0, at < wire.count, wire[at] != 0 {
            at += Int(wire[at]) + 1
            left -= 1
        }
        return at
    }

    /// `wire` with one label in front of it.
    static func prepending(_ label: some Collection<UInt8>, to wire: [UInt8]) throws(WireError) -> [UInt8] {
        let count = label.count
        guard count > 0 else { throw .emptyLabel(offset: 0) }
        guard count <= maxLabelLength else { throw .labelTooLong(offset: 0) }
        guard count + 1 + wire.count <= maxLength else { throw .nameTooLong(offset: count + 1) }
        var result: [UInt8] = []
        result.reserveCapacity(count + 1 + wire.count)
        result.append(UInt8(count))
        result.append(contentsOf: label)
        result.append(contentsOf: wire)
        return result
    }

    /// Returns whether `parent` is `wire` or one of its ancestors. Both must be lowercase. O(length), no allocation.
    static func isSuffix(_ parent: [UInt8], of wire: [UInt8]) -> Bool {
        let skipped = wire.count - parent.count
        guard skipped >= 0 else { return false }
        var at = 0
        while at < skipped { at += Int(wire[at]) + 1 }
        return at == skipped && wire[skipped...].elementsEqual(parent)
    }
}

/// The labels of a name from left to right, excluding the root. Each label is a slice of the wire format.
public struct NameLabels: Sequence, Sendable {
    let wire: [UInt8]

    /// Walks the labels of one name.
    public struct Iterator: IteratorProtocol {
        let wire: [UInt8]
        var at = 0

        /// The next label, or nil once only the root is left.
        public mutating func next() -> ArraySlice<UInt8>? {
            guard at < wire.count, wire[at] != 0 else { return nil }
            let start = at + 1
            at = start + Int(wire[at])
            return wire[start..<at]
        }
    }

    /// Returns an iterator that starts at the leftmost label.
    public func makeIterator() -> Iterator { Iterator(wire: wire) }
}

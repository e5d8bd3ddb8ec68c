/// A half-open range of keys, in unsigned byte order.
package struct KeyRange: Hashable, Sendable {
    package let lower: [UInt8]
    /// The exclusive upper bound, or nil for no bound.
    package let upper: [UInt8]?

    package init(lower: [UInt8], upper: [UInt8]?) {
        self.lower = lower
        self.upper = upper
    }

    /// Creates the range of all keys that start with `prefix`.
    package init(prefix: [UInt8]) {
        self.init(lower: prefix, upper: Self.end(ofPrefix: prefix))
    }

    /// All keys.
    package static let all = KeyRange(lower: [], upper: nil)

    /// Whether the range contains no keys.
    package var isEmpty: Bool { upper.map { !Self.precedes(lower, $0) } ?? false }

    /// Whether the range contains exactly one key.
    package var isOneKey: Bool {
        upper.map { $0.count == lower.count + 1 && $0.last == 0 && $0.starts(with: lower) } ?? false
    }

    /// The prefix that defines this range, or nil if it is not a prefix range.
    package var prefix: [UInt8]? {
        // Keys are never empty, so a range that starts at `[0]`, the smallest key, also covers everything.
        guard upper != nil else { return lower.isEmpty || lower == [0] ? [] : nil }
        return upper == Self.end(ofPrefix: lower) ? lower : nil
    }

    package func contains(_ key: [UInt8]) -> Bool {
        !Self.precedes(key, lower) && upper.map { Self.precedes(key, $0) } ?? true
    }

    /// Returns the intersection with `other`, or nil if it is empty.
    package func common(with other: KeyRange) -> KeyRange? {
        let common = KeyRange(lower: Self.later(lower, other.lower), upper: Self.earlierEnd(upper, other.upper))
        return common.isEmpty ? nil : common
    }

    /// Returns the zero, one or two ranges that remain after subtracting `other`.
    package func without(_ other: KeyRange) -> [KeyRange] {
        guard common(with: other) != nil else { return [self] }
        let before = KeyRange(lower: lower, upper: Self.earlierEnd(upper, other.lower))
        let after = other.upper.map { KeyRange(lower: Self.later(lower, $0), upper: upper) }
        return ([before] + (after.map { [$0] } ?? [])).filter { !$0.isEmpty }
    }

    /// Returns the union with `other`, or nil if there is a gap between them. Neither range may be empty.
    package func joined(with other: KeyRange) -> KeyRange? {
        if let upper, Self.precedes(upper, other.lower) { return nil }
        if let end = other.upper, Self.precedes(end, lower) { return nil }
        let isWithin = Self.earlierEnd(upper, other.upper) == other.upper
        return KeyRange(
            lower: Self.precedes(other.lower, lower) ? other.lower : lower, upper: isWithin ? upper : other.upper)
    }

    /// Returns the upper bound of the keys that start with `prefix`, or nil if there is none.
    private static func end(ofPrefix prefix: [UInt8]) -> [UInt8]? {
        guard let last = prefix.lastIndex(where: { $0 != 0xff }) else { return nil }
        var end = Array(prefix[...last])
        end[last] += 1
        return end
    }

    private static func precedes(_ a: [UInt8], _ b: [UInt8]) -> Bool { ByteOrder.compare(a, b) < 0 }

    private static func later(_ a: [UInt8], _ b: [UInt8]) -> [UInt8] { precedes(a, b) ? b : a }

    private static func earlierEnd(_ a: [UInt8]?, _ b: [UInt8]?) -> [UInt8]? {
        guard let a else { return b }
        guard let b else { return a }
        return precedes(a, b) ? a : b
    }
}

/// Conversion to and from etcd's `key` and `range_end` request fields (rpc.proto).
extension KeyRange {
    /// An empty `end` selects only `key`. A single zero byte selects all keys from `key` on.
    package init(key: [UInt8], end: [UInt8]) {
        self.init(lower: key, upper: end.isEmpty ? key + [0] : end == [0] ? nil : end)
    }

    /// The `key` field of an etcd request. A single zero byte stands for the start of the key space.
    package var requestKey: [UInt8] { lower.isEmpty ? [0] : lower }
    package var requestEnd: [UInt8] { upper ?? [0] }
}

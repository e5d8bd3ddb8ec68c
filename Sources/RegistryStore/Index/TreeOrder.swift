/// Defines the bytewise order of an `OrderedTree`'s elements.
protocol TreeOrder {
    associatedtype Element: AnyObject & Sendable
    /// Returns an element's sort key, which must not change while the element is in a tree.
    static func sortBytes(of element: Element) -> SortBytes
    /// Compares a probe with an element's sort key, given that their first `skipped` bytes and the digests after them
    /// are equal.
    static func compare(_ probe: [UInt8], with element: Element, skipping skipped: Int) -> Int
    /// Returns the `SortBytes.digest` of an element's sort key.
    static func digest(of element: Element, at offset: Int) -> UInt64
}

extension TreeOrder {
    static func compare(_ probe: [UInt8], with element: Element, skipping skipped: Int) -> Int {
        sortBytes(of: element).compare(probe: probe, skipping: skipped)
    }

    static func digest(of element: Element, at offset: Int) -> UInt64 { sortBytes(of: element).digest(at: offset) }

    static func isBefore(_ a: Element, _ b: Element) -> Bool { sortBytes(of: a).isBefore(sortBytes(of: b)) }

    private static func isSorted(_ elements: [Element]) -> Bool {
        guard var last = elements.first.map(sortBytes) else { return true }
        return elements.dropFirst().allSatisfy { element in
            let next = sortBytes(of: element)
            defer { last = next }
            return last.isBefore(next)
        }
    }

    /// Returns the length of the prefix that all elements share, or 0 if their sort keys start with a string.
    private static func sharedCount(_ elements: [Element]) -> Int {
        guard let first = elements.first.map(sortBytes), first.head == nil, let bytes = first.tail else { return 0 }
        var shared = bytes.count
        for element in elements where shared > 0 {
            let other = sortBytes(of: element).tail ?? []
            shared = min(shared, other.count)
            if ByteOrder.compare(bytes.span.extracting(first: shared), other.span.extracting(first: shared)) != 0 {
                shared = (0..<shared).first { bytes[$0] != other[$0] } ?? shared
            }
        }
        return shared
    }

    /// Returns the elements sorted in this order.
    static func sorted(_ elements: [Element]) -> [Element] { sort(elements).sorted }

    /// Returns the elements sorted in this order, and whether any two are equal.
    static func sort(_ elements: [Element]) -> (sorted: [Element], hasEqual: Bool) {
        if isSorted(elements) { return (elements, false) }
        // Sort by the digest after the shared prefix, which distinguishes most elements without dereferencing them.
        let shared = sharedCount(elements)
        let rows = elements.map { (digest: digest(of: $0, at: shared), element: $0) }
            .sorted { $0.digest != $1.digest ? $0.digest < $1.digest : isBefore($0.element, $1.element) }
        let hasEqual = rows.indices.dropFirst().contains { position in
            rows[position - 1].digest == rows[position].digest
                && !isBefore(rows[position - 1].element, rows[position].element)
        }
        return (rows.map(\.element), hasEqual)
    }
}

/// An element's sort key: a string, a byte array, or both.
///
/// With both, the key is the string (which must not contain a zero byte), a zero byte and the array, so it sorts by the
/// string first.
struct SortBytes {
    let head: String?
    let tail: [UInt8]?

    init(_ text: String) {
        head = text
        tail = nil
    }

    init(_ bytes: [UInt8]) {
        head = nil
        tail = bytes
    }

    init(_ text: String, then bytes: [UInt8]) {
        head = text
        tail = bytes
    }

    /// The sort key as one array. Allocates unless the key is only a byte array.
    var joined: [UInt8] {
        guard let head else { return tail ?? [] }
        guard let tail else { return Array(head.utf8) }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(head.utf8.count + 1 + tail.count)
        write(into: &bytes)
        return bytes
    }

    /// Replaces the contents of `bytes` with the sort key, reusing its capacity.
    func write(into bytes: inout [UInt8]) {
        bytes.removeAll(keepingCapacity: true)
        if let head { bytes.append(contentsOf: head.utf8) }
        if head != nil, tail != nil { bytes.append(0) }
        if let tail { bytes.append(contentsOf: tail) }
    }

    /// Compares a probe with this sort key, given that their first `skipped` bytes are equal.
    func compare(probe: [UInt8], skipping skipped: Int) -> Int {
        guard let head else {
            let bytes = tail ?? []
            return ByteOrder.compare(probe.span, bytes.span, skipping: skipped)
        }
        let headCount = head.utf8.count
        guard let tail else { return ByteOrder.compare(probe.span, head.utf8Span.span, skipping: skipped) }
        if skipped < headCount {
            let order = ByteOrder.compare(
                probe.span.extracting(first: headCount), head.utf8Span.span, skipping: skipped)
            if order != 0 { return order }
        }
        guard probe.count > headCount else { return -1 }
        if probe[headCount] != 0 { return 1 }
        return ByteOrder.compare(
            probe.span.extracting(droppingFirst: headCount + 1), tail.span,
            skipping: max(0, skipped - headCount - 1))
    }

    /// Returns whether this sorts before another sort key of the same shape.
    func isBefore(_ other: SortBytes) -> Bool {
        if let head, let otherHead = other.head {
            let order = ByteOrder.compare(head, otherHead)
            if order != 0 { return order < 0 }
        }
        return ByteOrder.compare(tail ?? [], other.tail ?? []) < 0
    }

    /// Returns the eight bytes at `offset` as a big-endian integer, padded with zeros.
    func digest(at offset: Int) -> UInt64 {
        guard let head else { return ByteOrder.digest(tail ?? [], at: offset) }
        let headCount = head.utf8.count
        guard offset <= headCount else { return ByteOrder.digest(tail ?? [], at: offset - headCount - 1) }
        let digest = ByteOrder.digest(head.utf8Span.span, at: offset)
        // Fill the bytes that remain after the head and its separator from the tail.
        let missing = offset + 7 - headCount
        guard missing > 0, let tail else { return digest }
        return digest | ByteOrder.digest(tail, at: 0) >> UInt64(8 * (8 - missing))
    }
}

extension ByteOrder {
    /// Compares the bytes after the first `skipped`, which must be equal in both.
    static func compare(_ a: Span<UInt8>, _ b: Span<UInt8>, skipping skipped: Int) -> Int {
        compare(a.extracting(droppingFirst: skipped), b.extracting(droppingFirst: skipped))
    }

    static func compare(_ a: [UInt8], _ b: [UInt8], skipping skipped: Int) -> Int {
        compare(a.span, b.span, skipping: skipped)
    }
}

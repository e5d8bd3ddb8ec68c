/// Bytewise comparison of keys and strings, which is the order of every index.
enum ByteOrder {
    /// Compares like `memcmp`, then by length, and returns a negative number, zero or a positive number. Does not
    /// allocate.
    static func compare(_ a: Span<UInt8>, _ b: Span<UInt8>) -> Int {
        let shared = min(a.count, b.count)
        // SAFETY: `UInt8` has no padding or invalid bit patterns, so the raw view is valid.
        let rawA = unsafe a.bytes
        let rawB = unsafe b.bytes
        var offset = 0
        while offset &+ 8 <= shared {
            // SAFETY: both loads read eight bytes from `offset`, which end at or before `shared`, the shorter count.
            let left = unsafe rawA.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self)
            let right = unsafe rawB.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self)
            if left != right { return left.bigEndian < right.bigEndian ? -1 : 1 }
            offset &+= 8
        }
        while offset < shared {
            if a[offset] != b[offset] { return a[offset] < b[offset] ? -1 : 1 }
            offset &+= 1
        }
        return a.count &- b.count
    }

    static func compare(_ a: [UInt8], _ b: [UInt8]) -> Int { compare(a.span, b.span) }

    static func starts(_ bytes: [UInt8], with prefix: [UInt8]) -> Bool {
        bytes.count >= prefix.count && compare(bytes.span.extracting(first: prefix.count), prefix.span) == 0
    }

    /// Returns how many bytes at the start are equal, up to `limit`, which must not exceed either count.
    static func commonPrefixCount(_ a: Span<UInt8>, _ b: Span<UInt8>, limit: Int) -> Int {
        var count: Int = 0
        while count + 8 <= limit, digest(a, at: count) == digest(b, at: count) { count += 8 }
        while count < limit, a[count] == b[count] { count += 1 }
        return count
    }

    /// The same for the bytes at the end.
    static func commonSuffixCount(_ a: Span<UInt8>, _ b: Span<UInt8>, limit: Int) -> Int {
        var count: Int = 0
        while count < limit, a[a.count - 1 - count] == b[b.count - 1 - count] { count += 1 }
        return count
    }

    /// Compares the UTF-8 bytes of two strings. Unlike `String`'s order, this distinguishes canonically equivalent
    /// strings.
    static func compare(_ a: String, _ b: String) -> Int { compare(a.utf8Span.span, b.utf8Span.span) }

    /// Returns whether two strings have the same bytes. `String`'s `==` would treat canonically equivalent strings as
    /// equal.
    static func same(_ a: String, _ b: String) -> Bool {
        a.utf8.count == b.utf8.count && compare(a, b) == 0
    }

    /// Returns the eight bytes at `offset` as a zero-padded big-endian integer, like `SortBytes.digest`.
    static func digest(_ probe: [UInt8], at offset: Int) -> UInt64 { digest(probe.span, at: offset) }

    static func digest(_ probe: Span<UInt8>, at offset: Int) -> UInt64 {
        if offset + 8 <= probe.count {
            // SAFETY: `UInt8` has no padding or invalid bit patterns, and all eight bytes are within the span.
            return unsafe probe.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self).bigEndian
        }
        var digest: UInt64 = 0
        for index in offset..<(offset + 8) { digest = digest << 8 | UInt64(index < probe.count ? probe[index] : 0) }
        return digest
    }
}

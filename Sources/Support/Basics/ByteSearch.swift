extension [UInt8] {
    /// Returns whether the array contains the UTF-8 bytes of `text`. The standard library's `firstRange(of:)` is not
    /// specialized and is about 100 times slower for short strings.
    package func contains(text: String) -> Bool {
        let (bytes, wanted) = (span, text.utf8.span)
        guard !wanted.isEmpty else { return true }
        guard bytes.count >= wanted.count else { return false }
        return (0...bytes.count - wanted.count).contains { start in
            wanted.indices.allSatisfy { bytes[start + $0] == wanted[$0] }
        }
    }
}

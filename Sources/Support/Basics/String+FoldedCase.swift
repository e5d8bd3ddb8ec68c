extension String {
    /// The same as `lowercased()`, but much faster for ASCII text that is already lowercase.
    package var foldedCase: String {
        let bytes: Span<UInt8> = utf8Span.span
        for index in bytes.indices where bytes[index] >= 0x80 || bytes[index] &- 0x41 < 26 { return lowercased() }
        return self
    }
}

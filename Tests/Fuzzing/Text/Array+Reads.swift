extension [UInt8] {
    /// The bytes as UTF-8, with U+FFFD for invalid sequences.
    var utf8Text: String { String(decoding: self, as: UTF8.self) }

    /// Divides the bytes as a socket might, into reads of `size` bytes. A size of 0 gives a single read.
    func reads(of size: UInt8) -> [ArraySlice<UInt8>] {
        guard size > 0 else { return [self[...]] }
        return stride(from: 0, to: count, by: Int(size)).map { self[$0...].prefix(Int(size)) }
    }

    /// The bytes before and after the first NUL, which separates two texts without a length that must match.
    var halves: (first: [UInt8], second: [UInt8]) {
        let first = prefix { $0 != 0 }
        return (Array(first), Array(dropFirst(first.count + 1)))
    }
}

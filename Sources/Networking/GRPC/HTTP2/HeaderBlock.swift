/// An HPACK-encoded header block (RFC 7541). It uses only literals without indexing, so it can be encoded once and sent
/// on any connection.
struct HeaderBlock: Sendable {
    private(set) var bytes: [UInt8] = []

    /// - Parameter fields: Headers with lowercase names, pseudo-headers first.
    init(_ fields: [(String, String)]) {
        bytes.reserveCapacity(fields.reduce(0) { $0 + $1.0.utf8.count + $1.1.utf8.count + 3 })
        for (name, value) in fields { add(name, value) }
    }

    mutating func add(_ name: String, _ value: String) {
        // Literal, without indexing, with a new name (§6.2.2).
        bytes.append(0)
        add(name)
        add(value)
    }

    /// Appends a length-prefixed string literal without Huffman coding (§5.2).
    private mutating func add(_ text: String) {
        let count = text.utf8.count
        if count < 127 {
            bytes.append(UInt8(count))
        } else {
            bytes.append(127)
            var rest = count - 127
            while rest > 127 {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 128)
                rest >>= 7
            }
            bytes.append(UInt8(rest))
        }
        bytes.append(contentsOf: text.utf8)
    }
}

import NIOCore

/// The HPACK encoding of a response's headers (RFC 7541). It uses neither the dynamic table nor Huffman coding, so it
/// has no state that is shared between responses.
struct HeaderBlock {
    /// Header names in the static table (RFC 7541 appendix A).
    enum Name: Int {
        case status = 8
        case cacheControl = 24
        case contentLength = 28
        case contentType = 31
        case date = 33
    }

    /// The instruction that sets the size of the dynamic table to 0 (RFC 7541 §6.3).
    static let disableDynamicTable: UInt8 = 0x20
    /// The static table's entry for `:status: 200`.
    private static let statusOK: UInt8 = 0x88

    private(set) var bytes = ByteBuffer()

    /// Starts a new response, reusing the memory of the previous one.
    mutating func begin(status: Int) {
        bytes.clear()
        if status == 200 { bytes.writeInteger(Self.statusOK) } else { add(.status, String(status)) }
    }

    mutating func add(_ name: Name, _ value: String) {
        write(name.rawValue, prefixBits: 4)
        write(value)
    }

    /// Adds a header whose value is `prefix` followed by a decimal number.
    mutating func add(_ name: Name, prefix: String = "", number: Int) {
        let digits = String(number)
        write(name.rawValue, prefixBits: 4)
        write(prefix.utf8.count + digits.utf8.count, prefixBits: 7)
        bytes.writeString(prefix)
        bytes.writeString(digits)
    }

    /// - Parameter name: A lowercase header name.
    mutating func add(name: String, value: String) {
        write(0, prefixBits: 4)
        write(name)
        write(value)
    }

    private mutating func write(_ text: String) {
        write(text.utf8.count, prefixBits: 7)
        bytes.writeString(text)
    }

    /// Writes an integer whose first byte has no flags set (RFC 7541 §5.1).
    private mutating func write(_ number: Int, prefixBits: Int) {
        let maxPrefix = 1 << prefixBits - 1
        bytes.writeInteger(UInt8(truncatingIfNeeded: min(number, maxPrefix)))
        guard number >= maxPrefix else { return }
        var rest = number - maxPrefix
        while rest >= 128 {
            bytes.writeInteger(UInt8(truncatingIfNeeded: rest) | 128)
            rest >>= 7
        }
        bytes.writeInteger(UInt8(truncatingIfNeeded: rest))
    }
}

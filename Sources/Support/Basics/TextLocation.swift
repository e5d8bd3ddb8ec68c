/// Converts byte offsets to lines and columns in a single pass over the text.
package struct TextLocation {
    private let bytes: [UInt8]
    private var offset = 0
    private var line = 1
    private var column = 1

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The current position as `LINE:COLUMN`, both 1-based.
    package var text: String { "\(line):\(column)" }

    /// - Parameter next: A byte offset that is not before the previous one.
    package mutating func move(to next: Int) {
        while offset < min(next, bytes.count) {
            if bytes[offset] == UInt8(ascii: "\n") {
                (line, column) = (line + 1, 1)
            } else if bytes[offset] & 0xC0 != 0x80 {
                // UTF-8 continuation bytes start with the bits 10.
                column += 1
            }
            offset += 1
        }
    }
}

package import NIOCore

/// A Redis command: an array of strings.
package struct RESPCommand: Hashable, Sendable {
    package private(set) var words: [[UInt8]]

    /// - Parameters:
    ///   - head: The command's leading words, separated by spaces.
    ///   - arguments: Binary-safe arguments, each sent as one word.
    ///   - tail: Trailing words, such as options, separated by spaces.
    package init(_ head: String, _ arguments: [[UInt8]] = [], _ tail: String = "") {
        func words(_ text: String) -> [[UInt8]] { text.utf8.split(separator: UInt8(ascii: " ")).map { Array($0) } }
        self.words = words(head) + arguments + words(tail)
    }

    package func write(into buffer: inout ByteBuffer) {
        buffer.writeString("*\(words.count)\r\n")
        for word in words {
            buffer.writeString("$\(word.count)\r\n")
            buffer.writeBytes(word)
            buffer.writeString("\r\n")
        }
    }
}

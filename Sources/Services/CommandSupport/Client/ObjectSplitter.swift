/// Extracts JSON objects from a streamed document without holding the whole document in memory.
package struct ObjectSplitter {
    /// Which objects to extract.
    package enum Kind: Hashable, Sendable {
        /// Objects nested inside exactly this many other objects.
        case within(Int)
        /// Objects that contain no other object.
        case innermost
    }

    private let kind: Kind
    /// The number of currently open objects.
    private var depth = 0
    /// Whether the current byte is inside a string, where braces do not count.
    private var isQuoted = false
    private var isEscaped = false
    /// The bytes of the object being collected, or nil between objects.
    private var object: [UInt8]?

    init(_ kind: Kind) { self.kind = kind }

    /// Consumes a chunk of any length and returns the objects that it completes.
    mutating func feed(_ chunk: [UInt8]) -> [[UInt8]] {
        var found: [[UInt8]] = []
        var start = 0
        for index in chunk.indices {
            let byte = chunk[index]
            if isQuoted {
                if isEscaped {
                    isEscaped = false
                } else if byte == UInt8(ascii: "\\") {
                    isEscaped = true
                } else if byte == UInt8(ascii: "\"") {
                    isQuoted = false
                }
            } else if byte == UInt8(ascii: "\"") {
                isQuoted = true
            } else if byte == UInt8(ascii: "{") {
                if kind == .innermost || kind == .within(depth) {
                    object = []
                    start = index
                }
                depth += 1
            } else if byte == UInt8(ascii: "}") {
                depth -= 1
                if object != nil, kind == .innermost || kind == .within(depth) {
                    object?.append(contentsOf: chunk[start...index])
                    if let whole = object.take() { found.append(whole) }
                }
            }
        }
        object?.append(contentsOf: chunk[start...])
        return found
    }
}

/// Converts the names of a hosts file or a blocklist to wire format. It reuses its buffer for each name.
struct HostName {
    /// The latest name, lowercased.
    private(set) var wire: [UInt8] = []

    /// Whether the latest name, if it was valid, has only one label.
    var isSingleLabel: Bool { wire.count == Int(wire.first ?? 0) + 2 }

    /// - Returns: What was expected if the name is invalid, and otherwise nil.
    mutating func encode(_ text: ArraySlice<UInt8>) -> String? {
        let count = text.last == UInt8(ascii: ".") ? text.count - 1 : text.count
        guard count <= 253 else { return "at most 253 characters" }
        // Each dot, and one more at the start, becomes the length of the label that follows it.
        wire.removeAll(keepingCapacity: true)
        wire.append(0)
        wire.append(contentsOf: text)
        if count == text.count { wire.append(UInt8(ascii: ".")) }
        var (labelStart, position, isNumeric) = (0, 1, true)
        while position < wire.count {
            // The literals are `.`, the letters, `-` and `_`, and the digits.
            let byte = wire[position]
            if byte == 0x2E {
                let length = position - labelStart - 1
                guard length >= 1, length <= 63 else { return "1 to 63 characters between dots" }
                wire[labelStart] = UInt8(length)
                labelStart = position
                if position < wire.count - 1 { isNumeric = true }
            } else if (byte | 0x20) &- 0x61 < 26 {
                wire[position] = byte | 0x20
                isNumeric = false
            } else if byte == 0x2D || byte == 0x5F {
                isNumeric = false
            } else if byte &- 0x30 >= 10 {
                return Self.expectation(insteadOf: byte)
            }
            position += 1
        }
        wire[labelStart] = 0
        return isNumeric ? "a name that does not end in a number, and at most one address per line" : nil
    }

    private static func expectation(insteadOf byte: UInt8) -> String {
        switch byte {
        case UInt8(ascii: "*"): "a name with no wildcards"
        case 0x80...: "ASCII characters, with international names in their xn-- form"
        default: "a name of letters, digits, hyphens, underscores and dots"
        }
    }
}

import DNSWire

/// The owner or RDATA template of a `$GENERATE` directive.
///
/// `$` is the iterator and `$$` is a dollar sign. `${offset,width,base}` adds an offset, pads with zeros, and formats
/// as `d`, `o`, `x`, `X`, or as reversed nibble labels (`n`, `N`).
struct GeneratedText {
    private enum Part {
        case text([UInt8])
        case number(offset: Int, width: Int, base: UInt8)
    }

    /// The same limit as in BIND.
    private static let maxWidth: UInt32 = 127

    private var parts: [Part] = []

    /// Parses a token. Returns nil if a modifier is malformed.
    init?(_ item: TextToken) {
        var text: [UInt8] = []
        var rest = item.octets
        while let octet = rest.popFirst() {
            switch octet {
            case UInt8(ascii: "\\"):
                // Keep the escape for the name or RDATA parser, unless it is an escaped quote within quotes.
                if !item.isQuoted || rest.first != UInt8(ascii: "\"") { text.append(octet) }
                if let escaped = rest.popFirst() { text.append(escaped) }
            case UInt8(ascii: "$"):
                if rest.first == UInt8(ascii: "$") {
                    text += rest.prefix(1)
                    rest = rest.dropFirst()
                    continue
                }
                guard let number = Self.parseModifier(&rest) else { return nil }
                parts += [.text(text), number]
                text = []
            default: text.append(octet)
            }
        }
        parts.append(.text(text))
    }

    /// Consumes an optional `{offset,width,base}` modifier. Returns nil if it is malformed.
    private static func parseModifier(_ rest: inout ArraySlice<UInt8>) -> Part? {
        guard rest.first == UInt8(ascii: "{") else { return .number(offset: 0, width: 0, base: UInt8(ascii: "d")) }
        guard let end = rest.firstIndex(of: UInt8(ascii: "}")) else { return nil }
        let fields = rest[(rest.startIndex + 1)..<end].split(
            separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
        rest = rest[(end + 1)...]
        guard (1...3).contains(fields.count), let offset = Int32(String(decoding: fields[0], as: UTF8.self)) else {
            return nil
        }
        var width: UInt32 = 0
        if fields.count > 1 {
            guard let number = NumberText.decimal(fields[1], limit: maxWidth) else { return nil }
            width = number
        }
        let base = fields.count > 2 ? fields[2] : [UInt8(ascii: "d")][...]
        guard base.count == 1, let letter = base.first, "doxXnN".utf8.contains(letter) else { return nil }
        return .number(offset: Int(offset), width: Int(width), base: letter)
    }

    /// Expands the template for `number`. Returns nil if adding an offset overflows 32 bits.
    func octets(for number: Int) -> [UInt8]? {
        var octets: [UInt8] = []
        for part in parts {
            switch part {
            case .text(let text): octets += text
            case .number(let offset, let width, let base):
                guard let value = Int32(exactly: number + offset) else { return nil }
                octets += Self.digits(value, width, base).utf8
            }
        }
        return octets
    }

    private static func digits(_ value: Int32, _ width: Int, _ base: UInt8) -> String {
        let isUpper = base == UInt8(ascii: "X") || base == UInt8(ascii: "N")
        // Setting 0x20 lowercases the letter.
        switch base | 0x20 {
        case UInt8(ascii: "d"):
            return value < 0 ? "-" + NumberText.padded(-Int(value), width - 1) : NumberText.padded(Int(value), width)
        case UInt8(ascii: "o"): return NumberText.padded(Int(UInt32(bitPattern: value)), width, radix: 8)
        case UInt8(ascii: "x"):
            return NumberText.padded(Int(UInt32(bitPattern: value)), width, radix: 16, uppercase: isUpper)
        default:
            // The width counts the dots as well.
            let digits = NumberText.padded(
                Int(UInt32(bitPattern: value)), (width + 1) / 2, radix: 16, uppercase: isUpper)
            let labels = digits.reversed().map { String($0) }.joined(separator: ".")
            return labels.utf8.count < width ? labels + "." : labels
        }
    }
}

/// The range of a `$GENERATE` entry: `first-last` or `first-last/step`.
struct GeneratedNumbers {
    let first: Int
    let last: Int
    let step: Int

    /// The number of values in the range.
    var count: Int { (last - first) / step + 1 }

    /// Returns nil if the range is malformed or empty.
    init?(_ text: ArraySlice<UInt8>) {
        let parts = text.split(separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        let ends = parts.first?.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false) ?? []
        let numbers = (ends + parts.dropFirst()).compactMap { NumberText.decimal($0, limit: UInt32(Int32.max)) }
        guard ends.count == 2, numbers.count == parts.count + 1 else { return nil }
        first = Int(numbers[0])
        last = Int(numbers[1])
        step = numbers.count > 2 ? Int(numbers[2]) : 1
        guard first <= last, step > 0 else { return nil }
    }
}

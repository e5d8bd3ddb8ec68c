import Basics

/// Go's syntax for strings, integers and Booleans, which filter expressions use.
enum GoLiteral {
    /// The control characters that have a one-letter escape.
    private static let controlEscapes: [Unicode.Scalar: Unicode.Scalar] = [
        "a": "\u{7}", "b": "\u{8}", "f": "\u{C}", "n": "\n", "r": "\r", "t": "\t", "v": "\u{B}",
    ]

    /// Returns the text in double quotes, with quotes, backslashes and ASCII control characters escaped.
    static func quote(_ text: String) -> String {
        var quoted = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": quoted += "\\\(scalar)"
            case "\0"..<" ", "\u{7F}":
                let letter = controlEscapes.first { $0.value == scalar }?.key
                quoted += letter.map { "\\\($0)" } ?? "\\x\(HexText.lower([UInt8(scalar.value)]))"
            default: quoted.unicodeScalars.append(scalar)
            }
        }
        return quoted + "\""
    }

    /// Decodes the content of a double-quoted string. Returns nil if it has an invalid escape or a line break.
    static func unescape(_ content: ArraySlice<UInt8>) -> [UInt8]? {
        var (rest, result) = (content, [UInt8]())
        func number(digits: Int, radix: Int) -> UInt32? {
            let text = rest.prefix(digits)
            rest = rest.dropFirst(digits)
            guard text.count == digits, text.allSatisfy({ $0 >= UInt8(ascii: "0") }) else { return nil }
            return UInt32(String(decoding: text, as: UTF8.self), radix: radix)
        }
        while let byte = rest.popFirst() {
            guard byte != UInt8(ascii: "\n") else { return nil }
            guard byte == UInt8(ascii: "\\") else {
                result.append(byte)
                continue
            }
            guard let letter = rest.first.map({ Unicode.Scalar($0) }) else { return nil }
            if !("0"..."7").contains(letter) { rest.removeFirst() }
            switch letter {
            case "0"..."7", "x":
                let value = letter == "x" ? number(digits: 2, radix: 16) : number(digits: 3, radix: 8)
                guard let value, let byte = UInt8(exactly: value) else { return nil }
                result.append(byte)
            case "u", "U":
                guard let value = number(digits: letter == "u" ? 4 : 8, radix: 16), let scalar = Unicode.Scalar(value)
                else { return nil }
                result += String(scalar).utf8
            case "\\": result.append(byte)
            default:
                guard let control = controlEscapes[letter] else { return nil }
                result.append(UInt8(ascii: control))
            }
        }
        return result
    }

    static func boolean(_ text: String) throws(FilterError) -> Bool {
        switch text {
        case "1", "t", "T", "TRUE", "true", "True": return true
        case "0", "f", "F", "FALSE", "false", "False": return false
        default: throw FilterError("strconv.ParseBool: parsing \(quote(text)): invalid syntax")
        }
    }

    /// Parses an integer with an optional sign, base prefix and underscores between its digits.
    static func integer(_ text: String) throws(FilterError) -> Int64 {
        func error(_ reason: String) -> FilterError {
            FilterError("strconv.ParseInt: parsing \(quote(text)): \(reason)")
        }
        let sign = text.prefix(1).filter { $0 == "-" || $0 == "+" }
        var digits = text.dropFirst(sign.count).lowercased()[...]
        let prefixRadix = ["0x": 16, "0o": 8, "0b": 2][String(digits.prefix(2))]
        let radix = prefixRadix ?? (digits.hasPrefix("0") ? 8 : 10)
        if prefixRadix != nil { digits = digits.dropFirst(digits.dropFirst(2).hasPrefix("_") ? 3 : 2) }
        let groups = digits.split(separator: "_", omittingEmptySubsequences: false)
        let joined = String(groups.joined())
        guard !groups.contains(where: \.isEmpty),
            joined.allSatisfy({ $0.isASCII && ($0.hexDigitValue ?? radix) < radix })
        else { throw error("invalid syntax") }
        guard let value = Int64(sign + joined, radix: radix) else { throw error("value out of range") }
        return value
    }
}

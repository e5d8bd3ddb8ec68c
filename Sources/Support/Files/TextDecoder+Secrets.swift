extension TextDecoder {
    /// Extracts a token, password or key from the bytes of its file. The result may be empty.
    ///
    /// A text secret loses its byte order mark and the white space around it. A binary secret, such as a raw HMAC key,
    /// loses only leading and trailing line endings.
    package static func secret(_ bytes: [UInt8]) throws(TextFile.ReadError) -> [UInt8] {
        guard let text = try secretText(bytes) else {
            return trimmed(bytes) { $0 == 0x0a || $0 == 0x0d }
        }
        return Array(String(String.UnicodeScalarView(trimmed(text, where: isInvisible))).utf8)
    }

    /// The characters of a text secret, or nil for a binary one.
    private static func secretText(_ bytes: [UInt8]) throws(TextFile.ReadError) -> [Unicode.Scalar]? {
        // Random bytes are often valid UTF-16, so the wide encodings count as text only if mostly Latin-1.
        let encoding = Encoding(of: bytes)
        let zeros = bytes.count { $0 == 0 }
        let text: String?
        switch encoding {
        case .utf8:
            // Not `decode`: line endings inside a secret are part of it.
            text = String(validating: bytes, as: UTF8.self)
        case .utf16LittleEndian, .utf16BigEndian:
            guard zeros * 4 >= bytes.count - 2 else { return nil }
            text = (try? decode(bytes)).map { String(decoding: $0, as: UTF8.self) }
        case .utf32:
            guard bytes.count.isMultiple(of: 4), zeros * 2 >= bytes.count else { return nil }
            throw utf32Error
        }
        guard let scalars = text?.unicodeScalars,
            scalars.allSatisfy({ $0.properties.generalCategory != .control || $0.properties.isWhitespace })
        else { return nil }
        return Array(scalars)
    }

    private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isWhitespace || scalar == "\u{feff}" || scalar == "\u{200b}"
    }

    private static func trimmed<Element>(_ elements: [Element], where isPadding: (Element) -> Bool) -> [Element] {
        var rest = elements.drop(while: isPadding)
        while let last = rest.last, isPadding(last) { rest.removeLast() }
        return Array(rest)
    }
}

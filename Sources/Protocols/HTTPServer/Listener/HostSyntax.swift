/// Parses the value of a `Host` header: `host [":" port]` (RFC 9110 section 7.2, RFC 3986 section 3.2.2).
enum HostSyntax {
    enum Kind {
        /// An IP address, a single label, or nothing. A website cannot point any of these at this server.
        case local
        /// A name with several labels, which the owner of its DNS zone can point at any address.
        case domainName
    }

    /// Validates and classifies an authority in one pass. Returns nil if it is invalid.
    static func kind(of authority: Span<UInt8>) -> Kind? {
        if authority.count > 0, authority[0] == UInt8(ascii: "[") { return isIPv6(authority) ? .local : nil }
        var (end, dots, isNumeric, hasEscape) = (0, 0, true, false)
        while end < authority.count, authority[end] != UInt8(ascii: ":") {
            let byte = authority[end]
            if byte == UInt8(ascii: ".") {
                dots &+= 1
            } else if byte == UInt8(ascii: "%") {
                guard end + 2 < authority.count, HeaderBytes.hexValue(authority[end + 1]) != nil,
                    HeaderBytes.hexValue(authority[end + 2]) != nil
                else { return nil }
                hasEscape = true
            } else if !HeaderBytes.isDigit(byte) {
                guard isNameByte(byte) else { return nil }
                isNumeric = false
            }
            end &+= 1
        }
        guard isPort(authority, from: end) else { return nil }
        if end > 0, authority[end - 1] == UInt8(ascii: ".") { dots &-= 1 }
        return !hasEscape && (dots == 0 || dots == 3 && isNumeric) ? .local : .domainName
    }

    /// The length of the name in an authority that is a `domainName`, without the port and the trailing dot.
    static func nameLength(of authority: Span<UInt8>) -> Int {
        var end = 0
        while end < authority.count, authority[end] != UInt8(ascii: ":") { end &+= 1 }
        return end > 0 && authority[end - 1] == UInt8(ascii: ".") ? end - 1 : end
    }

    /// Matches `[address]` or `[address%zone]`, with an optional port.
    private static func isIPv6(_ authority: Span<UInt8>) -> Bool {
        var (end, colons, isInZone) = (1, 0, false)
        while end < authority.count, authority[end] != UInt8(ascii: "]") {
            let byte = authority[end]
            if byte == UInt8(ascii: "%") {
                isInZone = true
            } else if isInZone {
                guard HeaderBytes.isDigit(byte) || byte == UInt8(ascii: ".") || isNameByte(byte) else { return false }
            } else if byte == UInt8(ascii: ":") {
                colons &+= 1
            } else if byte != UInt8(ascii: "."), HeaderBytes.hexValue(byte) == nil {
                return false
            }
            end &+= 1
        }
        return colons >= 2 && end < authority.count && isPort(authority, from: end + 1)
    }

    /// Whether the rest of the authority is empty, or a colon followed by digits.
    private static func isPort(_ authority: Span<UInt8>, from start: Int) -> Bool {
        guard start < authority.count else { return true }
        guard authority[start] == UInt8(ascii: ":") else { return false }
        for index in (start + 1)..<authority.count where !HeaderBytes.isDigit(authority[index]) { return false }
        return true
    }

    /// Letters, and the punctuation that RFC 3986 allows in a registered name besides the dot.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x41...0x5a, 0x61...0x7a: true
        // ! $ & ' ( ) * + , - ; = _ ~
        case 0x21, 0x24, 0x26...0x2d, 0x3b, 0x3d, 0x5f, 0x7e: true
        default: false
        }
    }
}

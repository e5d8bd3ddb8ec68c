import DNSServer
import DNSWire

/// Parses the format of hosts(5): lines with an address followed by names, and comments that start with `#`.
///
/// An invalid address skips its line, and an invalid name skips only that name. The parser reuses its buffers, so it
/// allocates nothing per line, and lines can have any length.
struct HostsParser: HostsFileParser {
    /// What the next field of the current line is.
    private enum Expectation {
        case address
        case firstName(HostsAddress)
        case alias(HostsAddress)
        /// The rest of the line is a comment or follows an invalid address.
        case nothing
    }

    /// Longer fields are cut off. They are too long for a name in any case.
    private static let maxFieldBytes = 300

    private var builder: HostsIndex.Builder
    private var line = 1
    private var expectation = Expectation.address
    private var field: [UInt8] = []
    private var name = HostName()
    /// The latest IPv6 address, because parsing one allocates and blocklists repeat it on every line.
    private var lastIPv6: (text: [UInt8], address: HostsAddress)?
    private var skipped: SkippedEntries
    private var hasValidEntry = false

    /// - Parameter byteCount: The size of the file, if it is known.
    init(path: String, byteCount: Int = 0, maxNames: Int = HostsIndex.Builder.defaultMaxNames) {
        skipped = SkippedEntries(path: path)
        builder = HostsIndex.Builder(path: path, byteCount: byteCount, maxNames: maxNames)
    }

    mutating func parse(_ text: [UInt8]) {
        var (start, position) = (0, 0)
        while position < text.count {
            let byte = text[position]
            // Spaces, `#` and the last byte of a no-break space end a field. So do control characters, such as the one
            // that DOS editors put at the end of a file.
            if byte <= 0x20 || byte == 0x23 || byte == 0xA0 {
                extendField(text[start..<position])
                start = position + 1
                handleDelimiter(byte)
            }
            position += 1
        }
        extendField(text[start...])
    }

    consuming func finish() -> HostsFile {
        handleDelimiter(UInt8(ascii: "\n"))
        let (skipped, hasValidEntry) = (skipped, hasValidEntry)
        return HostsFile(indexes: [builder.finish()], skipped: skipped, hasValidEntry: hasValidEntry)
    }

    // MARK: Fields

    private mutating func extendField(_ bytes: ArraySlice<UInt8>) {
        if case .nothing = expectation { return }
        field.append(contentsOf: bytes.prefix(Self.maxFieldBytes - field.count))
    }

    private mutating func handleDelimiter(_ byte: UInt8) {
        if byte == 0xA0 {
            // Text that was copied from a web page has no-break spaces. Other characters contain this byte too.
            guard field.last == 0xC2 else { return extendField([byte]) }
            field.removeLast()
        }
        if !field.isEmpty { finishField() }
        guard byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "#") else { return }
        if case .firstName(let address) = expectation {
            skipped.add(ArraySlice(address.description.utf8), line: line, "has no host name", expected: Self.lineFormat)
        }
        expectation = byte == UInt8(ascii: "#") ? .nothing : .address
        if byte == UInt8(ascii: "\n") { line += 1 }
    }

    private mutating func finishField() {
        switch expectation {
        case .address:
            if let address = parseAddress() {
                expectation = .firstName(address)
            } else {
                warnAboutField("is not an IP address", expected: Self.lineFormat)
                expectation = .nothing
            }
        case .firstName(let address), .alias(let address):
            addName(with: address)
            expectation = .alias(address)
        case .nothing: break
        }
        field.removeAll(keepingCapacity: true)
    }

    private mutating func parseAddress() -> HostsAddress? {
        if let address = IPAddressText.ipv4(field[...]) { return HostsAddress(ipv4: address) }
        if let lastIPv6, lastIPv6.text == field { return lastIPv6.address }
        // A zone ID, as in `fe80::1%lo0`, has no meaning in the DNS.
        guard let bits = IPAddressText.ipv6(field.prefix { $0 != UInt8(ascii: "%") }) else { return nil }
        lastIPv6 = (field.map { $0 }, HostsAddress(ipv6: bits))
        return lastIPv6?.address
    }

    // MARK: Names

    private mutating func addName(with address: HostsAddress) {
        if let expected = name.encode(field[...]) {
            // Widely used blocklists start with the line `0.0.0.0 0.0.0.0`.
            guard IPAddressText.ipv4(field[...]).map(HostsAddress.init(ipv4:)) != address else { return }
            return warnAboutField("is not a valid host name", expected: expected)
        }
        do {
            try builder.add(name.wire, address: address, line: line)
            hasValidEntry = true
        } catch {
            let limit =
                switch error {
                case .tooManyNames: "at most \(builder.maxNames) names in a file"
                case .tooManyAddresses: "at most \(HostsIndex.Builder.maxAddressesPerName) addresses for a name"
                }
            warnAboutField("exceeds a limit", expected: limit)
        }
    }

    // MARK: Warnings

    private static let lineFormat = "an address followed by names, such as '192.168.1.10 nas.home.arpa'"

    private mutating func warnAboutField(_ problem: String, expected: String) {
        skipped.add(field[...], line: line, problem, expected: expected)
    }
}

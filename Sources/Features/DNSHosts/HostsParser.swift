import Basics
import DNSServer
import DNSWire

/// Parses the format of hosts(5): lines with an address followed by names, and comments that start with `#`.
///
/// An invalid address skips its line, and an invalid name skips only that name. The parser reuses its buffers, so it
/// allocates nothing per line, and lines can have any length.
struct HostsParser {
    /// What the next field of the current line is.
    private enum Expectation {
        case address
        case firstName(HostsAddress)
        case alias(HostsAddress)
        /// The rest of the line is a comment or follows an invalid address.
        case nothing
    }

    /// The maximum number of invalid entries that are reported individually.
    static let maxWarnings = 10
    /// Longer fields are cut off. They are too long for a name in any case.
    private static let maxFieldBytes = 300

    private let path: String
    private var builder: HostsIndex.Builder
    private var line = 1
    private var expectation = Expectation.address
    private var field: [UInt8] = []
    /// The current name in wire format.
    private var name: [UInt8] = []
    /// The latest IPv6 address, because parsing one allocates and blocklists repeat it on every line.
    private var lastIPv6: (text: [UInt8], address: HostsAddress)?
    private var invalidCount = 0
    private var warnings: [String] = []

    /// - Parameter byteCount: The size of the file, if it is known.
    init(path: String, byteCount: Int = 0, maxNames: Int = HostsIndex.Builder.defaultMaxNames) {
        self.path = path
        builder = HostsIndex.Builder(path: path, byteCount: byteCount, maxNames: maxNames)
    }

    /// Parses the next chunk of UTF-8 text with LF line endings. A chunk may end anywhere.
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
        let unreported = invalidCount - warnings.count
        if unreported > 0 { warnings.append("\(path): skipped \(unreported) more invalid entries") }
        let (invalidCount, warnings) = (invalidCount, warnings)
        return HostsFile(index: builder.finish(), invalidCount: invalidCount, warnings: warnings)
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
            warn("'\(address)' has no host name", expected: Self.lineFormat)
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
        if let expected = encodeName() {
            // Widely used blocklists start with the line `0.0.0.0 0.0.0.0`.
            guard IPAddressText.ipv4(field[...]).map(HostsAddress.init(ipv4:)) != address else { return }
            return warnAboutField("is not a valid host name", expected: expected)
        }
        do {
            try builder.add(name, address: address, line: line)
        } catch {
            let limit =
                switch error {
                case .tooManyNames: "at most \(builder.maxNames) names in a file"
                case .tooManyAddresses: "at most \(HostsIndex.Builder.maxAddressesPerName) addresses for a name"
                }
            warnAboutField("exceeds a limit", expected: limit)
        }
    }

    /// Converts the field to a lowercased wire-format name.
    ///
    /// - Returns: What was expected if the name is invalid, and otherwise nil.
    private mutating func encodeName() -> String? {
        let count = field.last == UInt8(ascii: ".") ? field.count - 1 : field.count
        guard count <= 253 else { return "at most 253 characters" }
        // Each dot, and one more at the start, becomes the length of the label that follows it.
        name.removeAll(keepingCapacity: true)
        name.append(0)
        name.append(contentsOf: field)
        if count == field.count { name.append(UInt8(ascii: ".")) }
        var (labelStart, position, isNumeric) = (0, 1, true)
        while position < name.count {
            // The literals are `.`, the letters, `-` and `_`, and the digits.
            let byte = name[position]
            if byte == 0x2E {
                let length = position - labelStart - 1
                guard length >= 1, length <= 63 else { return "1 to 63 characters between dots" }
                name[labelStart] = UInt8(length)
                labelStart = position
                if position < name.count - 1 { isNumeric = true }
            } else if (byte | 0x20) &- 0x61 < 26 {
                name[position] = byte | 0x20
                isNumeric = false
            } else if byte == 0x2D || byte == 0x5F {
                isNumeric = false
            } else if byte &- 0x30 >= 10 {
                return Self.expectation(insteadOf: byte)
            }
            position += 1
        }
        name[labelStart] = 0
        return isNumeric ? "one address per line, and names that do not end in a number" : nil
    }

    private static func expectation(insteadOf byte: UInt8) -> String {
        switch byte {
        case UInt8(ascii: "*"): "an exact name, because hosts files have no wildcards"
        case 0x80...: "ASCII characters, with international names in their xn-- form"
        default: "letters, digits, hyphens, underscores and dots, with spaces between names"
        }
    }

    // MARK: Warnings

    private static let lineFormat = "an address followed by names, such as '192.168.1.10 nas.home.arpa'"

    private mutating func warnAboutField(_ problem: String, expected: String) {
        guard warnings.count < Self.maxWarnings else { return invalidCount += 1 }
        warn("\(PlainText.quoted(String(decoding: field, as: UTF8.self))) \(problem)", expected: expected)
    }

    private mutating func warn(_ problem: String, expected: String) {
        invalidCount += 1
        guard warnings.count < Self.maxWarnings else { return }
        warnings.append(PlainText.oneLine("\(path):\(line): \(problem) and is skipped; expected \(expected)"))
    }
}

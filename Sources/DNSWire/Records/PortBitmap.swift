/// A bitmap with the most significant bit first and no trailing zero octets, used for WKS ports and NXT types.
enum PlainBitmap {
    static func encode(_ numbers: [UInt16]) -> [UInt8] {
        guard let last = numbers.max() else { return [] }
        var octets = [UInt8](repeating: 0, count: Int(last) / 8 + 1)
        for number in numbers { octets[Int(number) / 8] |= 0x80 >> UInt8(number % 8) }
        return octets
    }

    static func decode(_ octets: ArraySlice<UInt8>) -> [UInt16] {
        var numbers: [UInt16] = []
        // 8,192 octets have one bit for every 16-bit number.
        for (index, bits) in octets.prefix(8_192).enumerated() {
            for bit in 0..<8 where bits & (UInt8(0x80) >> bit) != 0 { numbers.append(UInt16(index * 8 + bit)) }
        }
        return numbers
    }
}

/// The services of a WKS record: a protocol, and a bit for each of its ports (RFC 1035 §3.4.2).
enum PortBitmap {
    private static let protocols = CodeNames.table([
        "icmp": 1, "igmp": 2, "ggp": 3, "tcp": 6, "egp": 8, "igp": 9, "pup": 12, "udp": 17, "rdp": 27, "sctp": 132,
    ])
    /// The service names from /etc/services that WKS records commonly use.
    private static let services = CodeNames.table([
        "tcpmux": 1, "echo": 7, "discard": 9, "systat": 11, "daytime": 13, "netstat": 15, "qotd": 17, "chargen": 19,
        "ftp-data": 20, "ftp": 21, "ssh": 22, "telnet": 23, "smtp": 25, "mail": 25, "time": 37, "whois": 43,
        "tacacs": 49, "domain": 53, "bootps": 67, "bootpc": 68, "tftp": 69, "gopher": 70, "finger": 79, "http": 80,
        "www": 80, "kerberos": 88, "pop3": 110, "sunrpc": 111, "auth": 113, "nntp": 119, "ntp": 123, "imap2": 143,
        "imap": 143, "snmp": 161, "snmp-trap": 162, "bgp": 179, "irc": 194, "ldap": 389, "https": 443,
        "submission": 587, "ldaps": 636, "imaps": 993, "pop3s": 995,
    ])

    static func ipProtocol(_ text: ArraySlice<UInt8>) -> UInt8? {
        (NumberText.decimal(text, limit: 0xff).map { UInt16($0) } ?? Mnemonic(octets: text).flatMap { protocols[$0] })
            .flatMap { UInt8(exactly: $0) }
    }

    static func port(_ text: ArraySlice<UInt8>) -> UInt16? {
        NumberText.decimal(text, limit: 0xffff).map { UInt16($0) } ?? Mnemonic(octets: text).flatMap { services[$0] }
    }
}

extension RecordTextParser {
    mutating func readPorts() throws(RecordTextError) {
        rdata.append(try convert("a protocol number, or a name such as tcp") { PortBitmap.ipProtocol($0) })
        var ports: [UInt16] = []
        while !tokens.isEmpty {
            ports.append(try convert("a port number, or a name such as smtp") { PortBitmap.port($0) })
        }
        rdata += PlainBitmap.encode(ports)
    }

    /// Reads the type bitmap of an NXT record, which covers the types 1 to 127.
    mutating func readLowTypes() throws(RecordTextError) {
        var types: [UInt16] = []
        while !tokens.isEmpty {
            types.append(
                try convert("a record type below 128") { text in
                    RRType(text: text).flatMap { (1...127).contains($0.rawValue) ? $0.rawValue : nil }
                })
        }
        rdata += PlainBitmap.encode(types)
    }
}

import DNSWire
import Files

@testable import DNSHosts
@testable import DNSServer

/// A chunk size, and text to parse as a hosts file and as a blocklist. The result must not depend on the chunks, and
/// every name must be valid and found.
struct HostsFilePart: FuzzPart {
    var dictionary: [String] { ["\n0.0.0.0 ", "\n127.0.0.1 ", "\nfe80::1%lo0 ", "localhost", "\u{a0}", "\u{feff}"] }

    func seeds() throws -> [[UInt8]] {
        let small = "# Hosts\r\n192.0.2.1 nas.home.arpa NAS. a_b\n::1 localhost\n2001:db8::1 x.y\n2001:db8::1 z\n::2\n"
        let texts = [
            small, "0.0.0.0 0.0.0.0\n0.0.0.0 *.ads.test é.test 1.2 a..b\nname 192.0.2.1\n",
            (1...66).map { "10.0.0.\($0) same host.n\($0).test\n" }.joined(), String(repeating: "x\n", count: 12),
            "[Adblock Plus]\n! x\n||a.test^\n@@|b.test^|$important\n||*.c^$all\n://d.test^\n||e.\n-f.test^\n/g/\n",
            "a.test#x\n*.b.test\n.c.test ;x\nd.test##e\n||f.test^$script\na b\n0 g.test\n::0 h.test\n",
            "<html>\na.test",
            "address=/a.test/*.b.test/::\nlocal=/.c.test/\nserver=/d.test/#\nserver=/e.test/::1\nlocal=/f\n",
        ]
        let utf16: [UInt8] = [0xff, 0xfe] + (small + "#🙂").utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        return (texts.map { Array($0.utf8) } + [utf16]).map { [7] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let chunkSize = 1 + Int(input.byte())
        let text = input.rest()
        if let strict = try? TextDecoder.decode(text) {
            try check(String(validating: strict, as: UTF8.self) != nil, "the strict decoder returned invalid UTF-8")
        }
        for isList in [false, true] {
            let whole = try? Self.parse(text, isList: isList, chunkSize: .max)
            let chunked = try? Self.parse(text, isList: isList, chunkSize: chunkSize)
            try checkEqual(chunked?.skipped, whole?.skipped, "warnings with chunks of \(chunkSize) bytes")
            guard let whole else { return }
            try check(chunked?.hasSameContent(as: whole) == true, "chunks of \(chunkSize) bytes changed the content")
            for index in whole.indexes {
                for entry in index.entries.indices {
                    let name = Array(index.names[index.nameRange(of: entry)])
                    try checkEqual(try OwnerName(wire: name).wire, name, "lowercase name")
                    try checkEqual(index.find(name.span, hash: HostsIndex.hash(name.span)), entry, "lookup")
                }
            }
        }
    }

    private static func parse(_ text: [UInt8], isList: Bool, chunkSize: Int) throws -> HostsFile {
        var decoder = TextDecoder(invalidBytes: .keep)
        var parser: any HostsFileParser =
            isList ? BlocklistParser(path: "list", isAllowlist: false) : HostsParser(path: "hosts")
        for start in stride(from: 0, to: text.count, by: chunkSize) {
            parser.parse(try decoder.decode(chunk: Array(text[start...].prefix(chunkSize)), isLast: false))
        }
        parser.parse(try decoder.decode(chunk: [], isLast: true))
        return parser.finish()
    }
}

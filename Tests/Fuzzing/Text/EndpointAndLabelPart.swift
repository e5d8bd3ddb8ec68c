import RegistryStore

/// Text to read as an endpoint, and as the name of a service. An endpoint must survive formatting, a name must survive
/// its key, and its DNS label must be valid.
struct EndpointAndLabelPart: FuzzPart {
    var maximumLength: Int { 300 }

    var dictionary: [String] { ["://", "https", "[::ffff:1.2.3.4]", "xn--", "ü", "\u{301}", "中"] }

    func seeds() throws -> [[UInt8]] {
        try ["EndpointAddress", "KeyLayout"].flatMap {
            try SeedFiles.literals(in: "RegistryStoreTests/\($0)Tests.swift")
        }
    }

    func run(_ bytes: [UInt8]) throws {
        let text = bytes.utf8Text
        if case .parsed(let host, let port) = EndpointAddress(text) {
            try check((0...65_535).contains(port), "the port \(port)")
            let formatted = SkyDNSMessage.defaultEndpoint(host, port)
            try checkEqual(EndpointAddress(formatted), .parsed(host: host, port: port), "the endpoint \(formatted)")
        }
        let segment = KeyLayout.encode(bytes: Array(text.utf8))
        try check(!segment.contains(UInt8(ascii: "/")), "a segment of a key contains a slash")
        try checkEqual(Array(KeyLayout.decode(segment, allowsNUL: true).utf8), Array(text.utf8), "the name in a key")
        let label = KeyLayout.dnsLabel(text)
        try check(label.isEmpty || label.count <= 63 && KeyLayout.isLabel(label), "the label \(label.utf8Text)")
    }
}

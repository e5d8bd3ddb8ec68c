import Basics

@testable import HTTPServer

/// Text for the parsers of header values, path segments and query strings. Encodings must round-trip.
struct HeaderValuePart: FuzzPart {
    var maximumLength: Int { 256 }

    var dictionary: [String] {
        ["application/json", "; charset=", "utf-8", "gzip", ";q=0", "Basic ", "Bearer ", "%2F"]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "HTTPServerTests/MessageTests.swift")
            + [Array("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".utf8)]
    }

    func run(_ bytes: [UInt8]) throws {
        let text = bytes.utf8Text
        if let parent = TraceParent(text) {
            let ids = "-\(RequestTrace.text(parent.trace))-\(RequestTrace.text(parent.span))-"
            try check(bytes.dropFirst(2).starts(with: ids.utf8), "the IDs of a traceparent header")
        }
        _ = (HeaderText.isJSON(contentType: text), HeaderText.list(text, contains: "close"))
        try check(!HeaderText.acceptsGzip(text) || text.lowercased().utf8.contains("gzip".utf8), "gzip is not listed")
        try check(HeaderText.fieldValue(text).utf8.allSatisfy { (0x20...0x7e).contains($0) }, "unsafe header value")

        _ = (URLText.decodePathSegment(text[...]), URLText.queryItems(text))
        let encoded = URLText.encodePathSegment(text)
        try check(URLText.decodePathSegment(encoded[...])?.isExactly(text) == true, "path segment round trip")
        try checkEqual(URLText.queryItems("a=\(encoded)&&b")?.map(\.value), [text, ""], "query round trip")

        _ = Credentials.authorization(in: [.authorization: text])
        let basic = "Basic " + Base64Text.encode("user:\(text)".utf8)
        try checkEqual(
            Credentials.authorization(in: [.authorization: basic]), .password(user: "user", password: text),
            "Basic round trip")

        if HostSyntax.kind(of: bytes.span) == .domainName {
            let name = bytes.prefix(HostSyntax.nameLength(of: bytes.span))
            try check(!name.contains { ":/@\\? ".utf8.contains($0) }, "a host name contains a delimiter")
        }
    }
}

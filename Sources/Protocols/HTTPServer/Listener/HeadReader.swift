import NIOCore

/// An error from parsing a request.
enum RequestError: Error {
    case malformed(expected: String)
    case tooLong
    case unsupportedTransferCoding

    /// Returns the error to report to the client.
    func rejection(_ limits: HTTPLimits) -> RequestRejection {
        switch self {
        case .malformed(let expected): .malformed(expected: expected)
        case .tooLong: .headTooLong(limit: limits.headerBytes)
        case .unsupportedTransferCoding: .unsupportedTransferCoding
        }
    }
}

/// A parsed request head, including its framing and connection options.
struct RequestHead {
    var method = RequestMethod.get
    var target = ""
    var isHTTP10 = false
    var fields: HTTPFields = [:]
    var bodyLength = HTTPCall.BodyLength.none
    /// The number of `Host` headers.
    var hosts = 0
    var keepAlive = true
    var wantsContinue = false
    /// Whether `Expect` has a value other than `100-continue`.
    var hasUnsupportedExpectation = false
    var requestsUpgrade = false
    /// Whether it addresses the server by a domain name, which DNS rebinding needs.
    var usesDomainName = false
    /// Whether it has an `Origin` or `Sec-Fetch-Site` header.
    var isFromBrowser = false

    /// Validates and classifies the value of `Host` or `:authority`, or the authority of a full URL.
    mutating func parseAuthority(_ authority: Span<UInt8>) throws(RequestError) {
        guard let kind = HostSyntax.kind(of: authority) else {
            throw .malformed(expected: "a host name or IP address with an optional port in Host and the authority")
        }
        if kind == .domainName { usesDomainName = true }
    }
}

/// An incremental, line-by-line parser for request heads (RFC 9112).
///
/// To prevent request smuggling, it requires CRLF line endings and a single body length, and rejects folded headers.
struct HeadReader {
    private let limits: HTTPLimits
    /// Offsets into the input: the scan position, the start of the current line, and the start of the head.
    private var position = 0
    private var lineStart = 0
    private var start = 0
    /// The number of control characters in the current line so far. A valid line has one, its carriage return.
    private var controlCount = 0
    private var hasRequestLine = false
    private var fieldRanges: [HTTPFields.FieldRange] = []
    private var head = RequestHead()
    private var hasLength = false
    private var requestsKeepAlive = false

    init(limits: HTTPLimits) { self.limits = limits }

    /// Consumes and returns the next head, or returns nil if it is incomplete.
    mutating func read(_ input: inout ByteBuffer) throws(RequestError) -> RequestHead? {
        guard try findEnd(input.readableBytesUInt8Span) else {
            if start > 0, !hasRequestLine {
                input.moveReaderIndex(forwardBy: start)
                (position, lineStart, start) = (position - start, lineStart - start, 0)
            }
            return nil
        }
        guard var bytes = input.readSlice(length: position) else { return nil }
        // Copy the head out of a much larger read buffer, which a pending request would otherwise retain. Pipelined
        // requests that follow need the buffer anyway.
        if bytes.storageCapacity > 4 * max(bytes.readableBytes + input.readableBytes, 512) {
            bytes = ByteBuffer(bytes: bytes.readableBytesView)
        }
        head.fields = HTTPFields(bytes, fieldRanges)
        if head.isHTTP10, !requestsKeepAlive { head.keepAlive = false }
        defer { reset() }
        return head
    }

    /// Resets the parser for the next head.
    private mutating func reset() {
        (position, lineStart, start) = (0, 0, 0)
        (hasRequestLine, hasLength, requestsKeepAlive) = (false, false, false)
        fieldRanges = []
        head = RequestHead()
    }

    /// Whether part of the next head has arrived.
    var hasBegun: Bool { position > start }

    /// Parses the available lines. Returns true at the empty line that ends the head, with `position` just after it.
    private mutating func findEnd(_ bytes: Span<UInt8>) throws(RequestError) -> Bool {
        while position < bytes.count {
            position = HeaderBytes.controlIndex(in: bytes, from: position)
            guard position < bytes.count else { break }
            guard bytes[position] == 0x0a else {
                position &+= 1
                controlCount &+= 1
                continue
            }
            let isEmpty = position == lineStart || position == lineStart + 1 && bytes[lineStart] == 0x0d
            let line = isEmpty ? 0..<0 : lineStart..<(position - 1)
            guard isEmpty || bytes[line.upperBound] == 0x0d else {
                try checkIncompleteLine(bytes)
                throw .malformed(expected: "lines that end with CRLF")
            }
            position &+= 1
            lineStart = position
            let mayHaveControls = controlCount > 1
            controlCount = 0
            if isEmpty {
                if hasRequestLine, position - start >= 2, bytes[position - 2] == 0x0d { return true }
                // Some clients send an extra empty line after a body.
                guard !hasRequestLine else { throw .malformed(expected: "lines that end with CRLF") }
                start = position
                continue
            }
            guard line.count <= limits.headerFieldBytes, position - start <= limits.headerBytes else { throw .tooLong }
            if hasRequestLine {
                guard fieldRanges.count < limits.headerFields else { throw .tooLong }
                let field = try Self.field(bytes, line, mayHaveControls: mayHaveControls)
                fieldRanges.append(field)
                try interpretHeader(bytes.extracting(field.name), bytes.extracting(field.value))
            } else {
                try readRequestLine(bytes, line)
                hasRequestLine = true
                // Enough for most requests.
                fieldRanges.reserveCapacity(8)
            }
        }
        try checkIncompleteLine(bytes)
        return false
    }

    /// Applies the size limits to the line before `position`. A final CR does not count, because it may begin the line
    /// ending, and the result must not depend on where a read ends.
    private func checkIncompleteLine(_ bytes: Span<UInt8>) throws(RequestError) {
        let end = position > lineStart && bytes[position - 1] == 0x0d ? position - 1 : position
        guard end - lineStart <= limits.headerFieldBytes, end - start <= limits.headerBytes else { throw .tooLong }
    }

    // MARK: The request line

    private mutating func readRequestLine(_ bytes: Span<UInt8>, _ line: Range<Int>) throws(RequestError) {
        let expected = "a request line: METHOD TARGET HTTP/1.1"
        var end = line.lowerBound
        while end < line.upperBound, bytes[end] != 0x20 { end &+= 1 }
        guard let method = Self.method(bytes.extracting(line.lowerBound..<end)) else {
            throw .malformed(expected: expected)
        }
        let target = end + 1
        end = min(target, line.upperBound)
        while end < line.upperBound, bytes[end] != 0x20 {
            guard bytes[end] > 0x20, bytes[end] < 0x7f else {
                throw .malformed(expected: "a request target of printable ASCII; percent-encode other bytes")
            }
            end &+= 1
        }
        // The last 9 bytes must be a space and `HTTP/1.0` or `HTTP/1.1`.
        guard end > target, line.upperBound - end == 9, Self.isSame(bytes, end + 1, Self.version),
            bytes[end + 8] == 0x30 || bytes[end + 8] == 0x31
        else { throw .malformed(expected: expected) }
        head.method = method
        head.isHTTP10 = bytes[end + 8] == 0x30
        if bytes[target] == UInt8(ascii: "/") || bytes[target] == UInt8(ascii: "*") && end == target + 1
            || method.text == "CONNECT"
        {
            head.target = HeaderBytes.text(bytes.extracting(target..<end))
        } else {
            try readURL(bytes.extracting(target..<end))
        }
    }

    private static let version = Array("HTTP/1.".utf8)

    /// Reads a target in absolute form. The scheme is case-insensitive, and handlers get it in lower case.
    private mutating func readURL(_ url: Span<UInt8>) throws(RequestError) {
        for scheme in ["http://", "https://"] {
            let start = scheme.utf8.count
            guard start <= url.count, Self.isNamed(url.extracting(0..<start), scheme) else { continue }
            var end = start
            while end < url.count, url[end] != UInt8(ascii: "/"), url[end] != UInt8(ascii: "?") { end &+= 1 }
            try head.parseAuthority(url.extracting(start..<end))
            head.target = scheme + HeaderBytes.text(url.extracting(start..<url.count))
            return
        }
        throw .malformed(expected: "a request target that is an absolute path or a URL")
    }

    private static func isSame(_ bytes: Span<UInt8>, _ start: Int, _ text: [UInt8]) -> Bool {
        for index in text.indices where bytes[start + index] != text[index] { return false }
        return true
    }

    /// Returns the method, or nil if it is not a known HTTP or WebDAV method.
    static func method(_ bytes: Span<UInt8>) -> RequestMethod? {
        methods.first { method in
            let text = method.text.utf8Span.span
            guard text.count == bytes.count else { return false }
            for index in 0..<text.count where text[index] != bytes[index] { return false }
            return true
        }
    }

    /// The known methods, most frequent first.
    private static let methods =
        [.put, .get, .post, .delete, .head, .options, .patch]
        + [
            "CONNECT", "TRACE", "PROPFIND", "PROPPATCH", "MKCOL", "COPY", "MOVE", "LOCK", "UNLOCK", "SEARCH", "REPORT",
            "PURGE", "LINK", "UNLINK", "NOTIFY", "SUBSCRIBE", "UNSUBSCRIBE", "QUERY",
        ].map(RequestMethod.init)

    // MARK: Headers

    /// Validates a header or trailer line, and locates its name and value.
    ///
    /// - Parameter mayHaveControls: False if the caller has already found the line free of control characters.
    @inline(__always)
    static func field(
        _ bytes: Span<UInt8>, _ line: Range<Int>, mayHaveControls: Bool = true
    ) throws(RequestError) -> HTTPFields.FieldRange {
        var end = line.lowerBound
        while end < line.upperBound, HeaderBytes.isToken(bytes[end]) { end &+= 1 }
        guard end > line.lowerBound, end < line.upperBound, bytes[end] == UInt8(ascii: ":") else {
            throw .malformed(expected: "headers in the form NAME: VALUE")
        }
        let name = line.lowerBound..<end
        var value = (end + 1)..<line.upperBound
        while let first = value.first, HeaderBytes.isBlank(bytes[first]) { value.removeFirst() }
        while let last = value.last, HeaderBytes.isBlank(bytes[last]) { value.removeLast() }
        guard !mayHaveControls || HeaderBytes.controlIndex(in: bytes.extracting(value), from: 0) == value.count else {
            throw .malformed(expected: "header values without control characters")
        }
        return HTTPFields.FieldRange(name: name, value: value)
    }

    /// Records the headers that affect framing, the connection, and the Origin and Host checks.
    private mutating func interpretHeader(_ name: Span<UInt8>, _ value: Span<UInt8>) throws(RequestError) {
        // Each number is the length of the header's name, which rules out most headers without comparing bytes.
        switch name.count {
        case 4 where Self.isNamed(name, "host"):
            head.hosts += 1
            try head.parseAuthority(value)
        case 6 where Self.isNamed(name, "origin"), 14 where Self.isNamed(name, "sec-fetch-site"):
            head.isFromBrowser = true
        case 6 where Self.isNamed(name, "expect"):
            if Self.isNamed(value, "100-continue") {
                head.wantsContinue = true
            } else {
                head.hasUnsupportedExpectation = true
            }
        case 7 where Self.isNamed(name, "upgrade"): head.requestsUpgrade = true
        case 10 where Self.isNamed(name, "connection"):
            var start = 0
            while let option = Self.nextElement(of: value, from: &start) {
                if Self.isNamed(value.extracting(option), "close") { head.keepAlive = false }
                if Self.isNamed(value.extracting(option), "keep-alive") { requestsKeepAlive = true }
            }
        case 14 where Self.isNamed(name, "content-length"):
            guard !hasLength, head.bodyLength != .chunked, let length = Self.number(value) else {
                throw .malformed(expected: "a single numeric Content-Length")
            }
            hasLength = true
            if length > 0 { head.bodyLength = .known(length) }
        case 17 where Self.isNamed(name, "transfer-encoding"): try parseTransferEncoding(value)
        default: break
        }
    }

    /// Accepts exactly one `chunked` in HTTP/1.1. A proxy might frame anything else differently (RFC 9112 section 6.1).
    private mutating func parseTransferEncoding(_ value: Span<UInt8>) throws(RequestError) {
        guard !head.isHTTP10 else { throw .malformed(expected: "no Transfer-Encoding in HTTP/1.0") }
        let error = RequestError.malformed(expected: "Transfer-Encoding: chunked, once and without Content-Length")
        var (start, isChunked, hasOtherCoding) = (0, head.bodyLength == .chunked, false)
        while let coding = Self.nextElement(of: value, from: &start) {
            guard !isChunked, !coding.isEmpty else { throw error }
            isChunked = Self.isNamed(value.extracting(coding), "chunked")
            if !isChunked { hasOtherCoding = true }
        }
        guard isChunked, !hasLength else { throw error }
        guard !hasOtherCoding else { throw .unsupportedTransferCoding }
        head.bodyLength = .chunked
    }

    /// Returns the next element of a comma-separated list without surrounding whitespace, and advances `start`.
    private static func nextElement(of list: Span<UInt8>, from start: inout Int) -> Range<Int>? {
        guard start <= list.count else { return nil }
        var end = start
        while end < list.count, list[end] != UInt8(ascii: ",") { end &+= 1 }
        var element = start..<end
        start = end + 1
        while let first = element.first, HeaderBytes.isBlank(list[first]) { element.removeFirst() }
        while let last = element.last, HeaderBytes.isBlank(list[last]) { element.removeLast() }
        return element
    }

    private static func isNamed(_ bytes: Span<UInt8>, _ name: String) -> Bool {
        HeaderBytes.isSame(bytes, name.utf8Span.span)
    }

    /// Parses a decimal number, or returns nil. Overflow yields `Int.max`, which exceeds every limit.
    static func number(_ bytes: Span<UInt8>) -> Int? {
        guard bytes.count > 0 else { return nil }
        var number = 0
        for index in 0..<bytes.count {
            guard bytes[index] >= 0x30, bytes[index] <= 0x39 else { return nil }
            let (tens, productOverflows) = number.multipliedReportingOverflow(by: 10)
            let (sum, sumOverflows) = tens.addingReportingOverflow(Int(bytes[index] - 0x30))
            number = productOverflows || sumOverflows ? .max : sum
        }
        return number
    }
}

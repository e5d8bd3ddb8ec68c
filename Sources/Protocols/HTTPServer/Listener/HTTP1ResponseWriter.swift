import NIOCore

/// The properties of a request that affect how its response is written.
struct Exchange {
    var isHTTP10 = false
    var isHead = false
    var keepAlive = false

    /// Returns the body bytes to send: none for HEAD or for a status that has no body.
    func body(of response: HTTPResponse) -> [UInt8] { isHead || !response.status.mayHaveBody ? [] : response.bytes }
}

/// Serializes HTTP/1.1 responses (RFC 9112 section 4).
struct HTTP1ResponseWriter {
    private var date = HTTPDateField()

    static let continueResponse = "HTTP/1.1 100 Continue\r\n\r\n"

    /// The space reserved for a head, besides the response's own headers and status text. The fixed parts need at most
    /// 150 bytes.
    private static let fixedHeadBytes = 256

    /// Writes the response head, and the body unless it is streamed.
    ///
    /// - Parameter keepAlive: Whether the connection stays open after this response.
    mutating func write(
        _ response: HTTPResponse, to exchange: Exchange, keepAlive: Bool, withBody: Bool = true,
        into output: inout ByteBuffer
    ) {
        let date = date.value
        let reason = response.status == .ok ? "" : "\(response.status.code) \(response.status.reason)\r\n"
        let fields = response.headers.written
        var length = Self.fixedHeadBytes + reason.utf8.count
        for field in fields { length += field.name.utf8.count + field.value.utf8.count + 4 }
        // Write the head into one span: most responses are short, and serializing them costs more than computing them.
        output.writeWithOutputRawSpan(minimumWritableBytes: length) { head in
            Self.write(exchange.isHTTP10 ? "HTTP/1.0 " : "HTTP/1.1 ", into: &head)
            Self.write(reason.isEmpty ? "200 OK\r\n" : reason, into: &head)
            for field in fields {
                Self.write(field.name, into: &head)
                Self.write(": ", into: &head)
                Self.write(value: field.value, into: &head)
                Self.write("\r\n", into: &head)
            }
            if response.status.mayHaveBody {
                switch response.body {
                case .bytes(let bytes):
                    Self.write("Content-Length: ", into: &head)
                    Self.write(bytes.isEmpty ? "0" : String(bytes.count), into: &head)
                    Self.write("\r\n", into: &head)
                // HTTP/1.0 has no chunked encoding, so closing the connection ends the body.
                case .stream: if !exchange.isHTTP10 { Self.write("Transfer-Encoding: chunked\r\n", into: &head) }
                }
            }
            Self.write("Date: ", into: &head)
            Self.write(date, into: &head)
            if !keepAlive {
                Self.write("\r\nConnection: close", into: &head)
            } else if exchange.isHTTP10 {
                Self.write("\r\nConnection: keep-alive", into: &head)
            }
            Self.write("\r\n\r\n", into: &head)
        }
        guard withBody else { return }
        let body = exchange.body(of: response)
        if !body.isEmpty { output.writeBytes(body) }
    }

    private static func write(_ text: String, into head: inout OutputRawSpan) {
        let bytes = text.utf8Span.span
        for position in 0..<bytes.count { head.append(bytes[position]) }
    }

    /// Writes a header value, replacing control characters to prevent header injection and response splitting.
    private static func write(value: String, into head: inout OutputRawSpan) {
        let bytes = value.utf8Span.span
        for position in 0..<bytes.count {
            guard isSafe(bytes[position]) else {
                head.removeLast(position)
                // The sanitized value has the same length, so it fits the reserved space.
                return write(safe(value), into: &head)
            }
            head.append(bytes[position])
        }
    }

    private static func isSafe(_ byte: UInt8) -> Bool { byte >= 0x20 || byte == 0x09 }

    /// Returns the value with control characters replaced, so that it cannot end the header line.
    static func safe(_ value: String) -> String {
        value.utf8.allSatisfy(isSafe) ? value : HeaderText.fieldValue(value, limit: .max)
    }

    /// Writes one chunk of a chunked body.
    static func writeChunk(_ bytes: [UInt8], into output: inout ByteBuffer) {
        output.writeString(String(bytes.count, radix: 16))
        output.writeString("\r\n")
        output.writeBytes(bytes)
        output.writeString("\r\n")
    }

    static let lastChunk = "0\r\n\r\n"
}

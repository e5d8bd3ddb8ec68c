import NIOHTTP1

/// Parses the HTTP/1 response to a probe, as leniently as curl and Go do.
///
/// Health endpoints are often shell scripts or small embedded servers. NIOHTTP1 rejects their bare line feeds, folded
/// headers and odd framing to prevent response smuggling, which a connection for a single request does not risk.
/// The status decides a probe, so nothing after the status line is an error, except for exceeding a limit.
struct ProbeResponseReader {
    enum Failure: Error {
        case notHTTP, headersTooLarge
    }

    /// The limit for all headers together, including those of interim responses.
    static let maxHeadBytes = 256 << 10
    /// Longer lines are truncated, which is an error only in a `Location` header.
    static let maxLineBytes = 16 << 10
    private static let versionPrefix = Array("http/".utf8)

    private enum State: Equatable {
        case statusLine, headers, chunkSize, complete
        /// A length of `Int.max` means that the body ends with the connection.
        case body(remaining: Int)
        case chunk(remaining: Int)
    }

    /// The final response, once its headers have ended. It has no header other than `Location`.
    private(set) var head: HTTPResponseHead?
    /// The first `bodyLimit` bytes of the body.
    private(set) var body: [UInt8] = []

    private let isHeadRequest: Bool
    private let bodyLimit: Int
    private var state = State.statusLine
    private var line: [UInt8] = []
    /// The last header, which the next line may continue.
    private var header: [UInt8] = []
    private var headBytes = 0
    private var status = 0
    private var location: String?
    private var contentLength: Int?
    private var isChunked = false

    init(isHeadRequest: Bool, bodyLimit: Int) {
        self.isHeadRequest = isHeadRequest
        self.bodyLimit = bodyLimit
    }

    /// Whether the body has ended, so that `body` is all of it.
    var isComplete: Bool { state == .complete }
    /// Whether further input is ignored.
    var isDone: Bool { isComplete || head != nil && body.count >= bodyLimit }

    mutating func read(_ bytes: some Sequence<UInt8>) throws(Failure) {
        for byte in bytes {
            if isDone { return }
            switch state {
            case .body(let remaining):
                body.append(byte)
                state = remaining > 1 ? .body(remaining: remaining - 1) : .complete
            case .chunk(let remaining):
                body.append(byte)
                state = remaining > 1 ? .chunk(remaining: remaining - 1) : .chunkSize
            case .statusLine, .headers, .chunkSize, .complete: try readLine(byte)
            }
        }
    }

    /// Handles the end of the connection, which also ends the current line and the headers.
    mutating func readEnd() throws(Failure) {
        if head == nil, !line.isEmpty { try endLine() }
        if state == .headers { try endLine() }
        if head != nil, !isChunked, contentLength == nil, body.count < bodyLimit { state = .complete }
    }

    private mutating func readLine(_ byte: UInt8) throws(Failure) {
        if head == nil {
            headBytes += 1
            guard headBytes <= Self.maxHeadBytes else { throw .headersTooLarge }
        }
        if byte == UInt8(ascii: "\n") { return try endLine() }
        if byte == UInt8(ascii: "\r") || line.count == Self.maxLineBytes { return }
        // Another protocol may never send a line feed, so reject it immediately.
        if state == .statusLine, line.count < Self.versionPrefix.count {
            if line.isEmpty, Self.isBlank(byte) { return }
            guard Self.lowercased(byte) == Self.versionPrefix[line.count] else { throw .notHTTP }
        }
        line.append(byte)
    }

    private mutating func endLine() throws(Failure) {
        defer { line.removeAll(keepingCapacity: true) }
        switch state {
        case .statusLine where !line.isEmpty:
            let words = line.split(maxSplits: 2, whereSeparator: Self.isBlank)
            guard words.count >= 2, words[1].count == 3, let code = Self.number(words[1], radix: 10) else {
                throw .notHTTP
            }
            (status, location, contentLength, isChunked, state) = (code, nil, nil, false, .headers)
        case .headers where line.first.map(Self.isBlank) == true:
            // A folded header (RFC 9112 §5.2).
            header += ([UInt8(ascii: " ")] + Self.trimmed(line[...])).prefix(Self.maxLineBytes - header.count)
        case .headers:
            try endHeader()
            header = line
            if line.isEmpty { endHead() }
        case .chunkSize where !line.isEmpty:
            let size = Self.number(Self.trimmed(line.prefix { $0 != UInt8(ascii: ";") }), radix: 16) ?? 0
            state = size > 0 ? .chunk(remaining: size) : .complete
        case .statusLine, .chunkSize, .body, .chunk, .complete: break
        }
    }

    private mutating func endHeader() throws(Failure) {
        guard let colon = header.firstIndex(of: UInt8(ascii: ":")) else { return }
        let value = Self.trimmed(header[(colon + 1)...])
        switch String(decoding: Self.trimmed(header[..<colon]).map(Self.lowercased), as: UTF8.self) {
        case "location" where location == nil:
            guard header.count < Self.maxLineBytes else { throw .headersTooLarge }
            location = String(decoding: value, as: UTF8.self)
        case "content-length": contentLength = Self.number(value, radix: 10)
        case "transfer-encoding": isChunked = value.suffix(7).map(Self.lowercased).elementsEqual("chunked".utf8)
        default: break
        }
    }

    private mutating func endHead() {
        // Interim responses precede the final one (RFC 9110 §15.2).
        if 100..<200 ~= status, status != 101 {
            state = .statusLine
            return
        }
        var response = HTTPResponseHead(version: .http1_1, status: HTTPResponseStatus(statusCode: status))
        if let location { response.headers.add(name: "Location", value: location) }
        head = response
        // RFC 9112 §6.3.
        if isHeadRequest || [101, 204, 304].contains(status) || !isChunked && contentLength == 0 {
            state = .complete
        } else {
            state = isChunked ? .chunkSize : .body(remaining: contentLength ?? .max)
        }
    }

    private static func number(_ digits: ArraySlice<UInt8>, radix: Int) -> Int? {
        Int(String(decoding: digits, as: UTF8.self), radix: radix).flatMap { $0 >= 0 ? $0 : nil }
    }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var rest = bytes.drop(while: isBlank)
        while rest.last.map(isBlank) == true { rest.removeLast() }
        return rest
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }

    private static func lowercased(_ byte: UInt8) -> UInt8 {
        UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte ? byte | 0x20 : byte
    }
}

import Basics
import NIOCore
import NIOHPACK

/// An HTTP/2 request with its whole body.
struct BufferedRequest {
    let streamID: UInt32
    private let headers: HPACKHeaders
    private(set) var method = ""
    private(set) var path = ""
    private(set) var contentType: String?
    private(set) var contentLength: Int?
    /// Whether the request has a header of a browser or a proxy, which the access rules must examine.
    private(set) var isFromBrowserOrProxy = false
    /// The size of the decoded headers in bytes, as HTTP/2 counts it (RFC 9113 §6.5.2).
    private(set) var headerBytes = 0
    /// If the body exceeds the size limit, this holds only its start, which also exceeds the limit.
    var body = ByteBuffer()
    private var scheme = ""
    private var authority: String?

    /// Returns nil if the request is malformed (RFC 9113 §8.1.1).
    init?(streamID: UInt32, headers: HPACKHeaders) {
        self.streamID = streamID
        self.headers = headers
        var allowsPseudoHeaders = true
        for (name, value, _) in headers {
            headerBytes += name.utf8.count + value.utf8.count + 32
            if name.utf8.first == UInt8(ascii: ":") {
                guard allowsPseudoHeaders, readPseudoHeader(name, value) else { return nil }
            } else {
                allowsPseudoHeaders = false
                guard readHeader(name, value) else { return nil }
            }
        }
        guard !method.isEmpty, !scheme.isEmpty && !path.isEmpty || method == "CONNECT" else { return nil }
    }

    /// The memory that the request holds, in bytes.
    var size: Int { headerBytes + body.readableBytes }

    /// The request's head in the form that the HTTP listener takes.
    var head: HTTP2Head {
        HTTP2Head(
            method: method, scheme: scheme, authority: authority, path: path,
            fields: headers.filter { $0.name.utf8.first != UInt8(ascii: ":") }.map { ($0.name, $0.value) },
            isWhole: body.readableBytes == 0)
    }

    /// Returns false if the pseudo-header is unknown, empty or repeated.
    private mutating func readPseudoHeader(_ name: String, _ value: String) -> Bool {
        switch name {
        case ":method" where method.isEmpty: method = value
        case ":path" where path.isEmpty: path = value
        case ":scheme" where scheme.isEmpty: scheme = value
        case ":authority" where authority == nil: authority = value
        default: return false
        }
        return !value.isEmpty
    }

    /// Returns false if HTTP/2 does not allow the header (RFC 9113 §8.2).
    private mutating func readHeader(_ name: String, _ value: String) -> Bool {
        switch name {
        case "accept", "user-agent": break
        case "content-type": contentType = contentType.map { "\($0), \(value)" } ?? value
        case "content-length":
            guard contentLength == nil, let length = Int(value), length >= 0 else { return false }
            contentLength = length
        case "origin", "sec-fetch-site", "x-forwarded-for", "forwarded": isFromBrowserOrProxy = true
        case "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade": return false
        case "te": return value == "trailers"
        default: return name.utf8.allSatisfy(Self.isNameByte)
        }
        return true
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        byte > 0x20 && byte < 0x7F && byte != UInt8(ascii: ":")
            && !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
    }
}

import NIOHPACK

/// The request headers that HTTP/2 and gRPC interpret.
struct RequestHeaders {
    private(set) var method = ""
    private(set) var scheme = ""
    private(set) var authority: String?
    private(set) var path = ""
    private(set) var contentType: String?
    private(set) var encoding: String?
    private(set) var timeout: String?
    /// The header list size as defined by RFC 9113 §6.5.2, which adds 32 bytes for each header.
    private(set) var bytes = 0

    /// Reads headers that `NIOHTTP2Handler` has validated. Returns nil if `content-length` is not a plain number: that
    /// handler also accepts a sign or a list, which the HTTP/1.1 server rejects.
    init?(_ fields: HPACKHeaders) {
        for (name, value, _) in fields {
            bytes += name.utf8.count + value.utf8.count + 32
            switch name {
            case ":method": method = value
            case ":scheme": scheme = value
            case ":path": path = value
            case ":authority": authority = value
            case "content-type": contentType = contentType ?? value
            case "grpc-timeout": timeout = value
            case "grpc-encoding": encoding = value
            case "content-length":
                guard !value.isEmpty, value.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }
            default: break
            }
        }
    }
}

import CNGHTTP2
import Testing

@testable import GRPC

/// Records the frames that a client receives.
final class FrameLog {
    struct Stream {
        var head: [String] = []
        var data: [UInt8] = []
        var trailers: [String] = []
        var isEnded = false
        var reset: HTTP2ErrorCode?
    }

    var streams: [HTTP2StreamID: Stream] = [:]
    var goAway: (HTTP2ErrorCode, String)?
    /// The entries of the server's SETTINGS frame.
    var settings: [[UInt8]] = []
    /// The headers that the server did not exclude from the HPACK table.
    var indexedHeaders: [String] = []
    var pings = 0
    var pingAcks = 0
    private let decoder = HeaderCoder()
    private var block: [UInt8] = []

    /// Returns the acknowledgement to send, if any.
    func record(_ frame: RawClient.Frame) throws -> [UInt8] {
        let (id, hasFirstFlag) = (HTTP2StreamID(frame.stream), frame.flags & 1 != 0)
        let code = HTTP2ErrorCode(rawValue: UInt32(frame.code ?? 0))
        if frame.kind <= 1 {
            #expect(streams[id]?.isEnded != true && streams[id]?.reset == nil, "a frame on a closed stream")
            streams[id, default: .init()].isEnded = hasFirstFlag
        }
        switch FrameHeader.FrameType(rawValue: frame.kind) {
        case .data: streams[id]?.data += frame.payload
        case .headers, .continuation:
            block += frame.payload
            guard frame.flags & 4 != 0 else { break }
            let headers = try decoder.decode(exchange(&block, with: []))
            indexedHeaders += headers.filter(\.isIndexable).map(\.line)
            let lines = headers.map(\.line)
            if streams[id]?.head == [] { streams[id]?.head = lines } else { streams[id]?.trailers = lines }
        case .rstStream: streams[id, default: .init()].reset = code
        case .goAway: goAway = (code, String(decoding: frame.payload.dropFirst(8), as: UTF8.self))
        case .settings where !hasFirstFlag:
            settings = stride(from: 0, to: frame.payload.count, by: 6).map { Array(frame.payload[$0..<$0 + 6]) }
            return Wire.frame(4, flags: 1)
        case .ping where hasFirstFlag: pingAcks += 1
        case .ping:
            pings += 1
            return Wire.frame(6, flags: 1, frame.payload)
        default: break
        }
        return []
    }
}

/// An HPACK encoder and decoder, each with its own dynamic table.
@safe final class HeaderCoder {
    private var deflater: OpaquePointer?
    private var inflater: OpaquePointer?

    init() {
        unsafe nghttp2_hd_deflate_new(&deflater, 4096)
        unsafe nghttp2_hd_inflate_new(&inflater)
    }

    deinit {
        unsafe nghttp2_hd_deflate_del(deflater)
        unsafe nghttp2_hd_inflate_del(inflater)
    }

    func encode(_ fields: HeaderFields) -> [UInt8] {
        fields.flatMap { name, value in
            var text = Array((name + value).utf8)
            let capacity = text.count + 32
            var block = [UInt8](repeating: 0, count: capacity)
            let count = unsafe text.withUnsafeMutableBufferPointer { text in
                var entry = unsafe nghttp2_nv(
                    name: text.baseAddress, value: text.baseAddress?.advanced(by: name.utf8.count),
                    namelen: name.utf8.count, valuelen: value.utf8.count, flags: 0)
                return unsafe nghttp2_hd_deflate_hd(deflater, &block, capacity, &entry, 1)
            }
            return block[..<count]
        }
    }

    func decode(_ block: [UInt8]) throws -> [(line: String, isIndexable: Bool)] {
        var (rest, flags) = (block, Int32(0))
        var headers: [(line: String, isIndexable: Bool)] = []
        while UInt32(flags) & NGHTTP2_HD_INFLATE_FINAL.rawValue == 0 {
            var entry = unsafe nghttp2_nv()
            let count = unsafe nghttp2_hd_inflate_hd2(inflater, &entry, &flags, rest, rest.count, 1)
            try #require(count >= 0)
            rest.removeFirst(count)
            guard UInt32(flags) & NGHTTP2_HD_INFLATE_EMIT.rawValue != 0 else { continue }
            unsafe headers.append((String(cString: entry.name) + ": " + String(cString: entry.value), entry.flags == 0))
        }
        unsafe nghttp2_hd_inflate_end_headers(inflater)
        return headers
    }
}

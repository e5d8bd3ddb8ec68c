import NIOCore

/// An HTTP/2 error code (RFC 9113 §7).
struct HTTP2Code: Sendable, Equatable, CustomStringConvertible {
    let number: UInt32

    static let noError = HTTP2Code(number: 0)
    static let protocolError = HTTP2Code(number: 1)
    static let internalError = HTTP2Code(number: 2)
    static let flowControlError = HTTP2Code(number: 3)
    static let streamClosed = HTTP2Code(number: 5)
    static let frameSizeError = HTTP2Code(number: 6)
    static let refusedStream = HTTP2Code(number: 7)
    static let cancel = HTTP2Code(number: 8)
    static let compressionError = HTTP2Code(number: 9)
    static let enhanceYourCalm = HTTP2Code(number: 11)
    static let inadequateSecurity = HTTP2Code(number: 12)

    private static let names = [
        "NO_ERROR", "PROTOCOL_ERROR", "INTERNAL_ERROR", "FLOW_CONTROL_ERROR", "SETTINGS_TIMEOUT", "STREAM_CLOSED",
        "FRAME_SIZE_ERROR", "REFUSED_STREAM", "CANCEL", "COMPRESSION_ERROR", "CONNECT_ERROR", "ENHANCE_YOUR_CALM",
        "INADEQUATE_SECURITY", "HTTP_1_1_REQUIRED",
    ]

    var description: String { number < Self.names.count ? Self.names[Int(number)] : "error \(number)" }
}

/// An HTTP/2 frame type (RFC 9113 §6).
enum FrameKind: UInt8 {
    case data, headers, priority, rstStream, settings, pushPromise, ping, goAway, windowUpdate, continuation
}

/// An HTTP/2 setting identifier (RFC 9113 §6.5.2).
enum SettingName: UInt16 {
    case headerTableSize = 1
    case enablePush, maxConcurrentStreams, initialWindowSize, maxFrameSize, maxHeaderListSize
}

/// The nine-byte frame header (RFC 9113 §4.1).
struct FrameHead {
    static let bytes = 9
    static let endStream: UInt8 = 1
    /// The ACK flag of SETTINGS and PING.
    static let ack: UInt8 = 1
    static let endHeaders: UInt8 = 4
    static let padded: UInt8 = 8
    static let priority: UInt8 = 0x20

    let length: Int
    /// Nil for an unknown frame type, which must be ignored.
    let kind: FrameKind?
    let flags: UInt8
    let stream: UInt32

    /// Returns nil if the header is incomplete.
    init?(_ bytes: ByteBuffer) {
        let start = bytes.readerIndex
        guard let first = bytes.getInteger(at: start, as: UInt32.self),
            let flags = bytes.getInteger(at: start + 4, as: UInt8.self),
            let stream = bytes.getInteger(at: start + 5, as: UInt32.self)
        else { return nil }
        length = Int(first >> 8)
        kind = FrameKind(rawValue: UInt8(truncatingIfNeeded: first))
        self.flags = flags
        self.stream = stream & 0x7fff_ffff
    }

    func has(_ flag: UInt8) -> Bool { flags & flag != 0 }
}

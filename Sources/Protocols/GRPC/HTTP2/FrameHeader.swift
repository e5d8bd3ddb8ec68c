import NIOCore

/// The number of a stream, or 0 for the connection.
typealias HTTP2StreamID = Int32

/// The header of an HTTP/2 frame (RFC 9113 §4.1).
struct FrameHeader {
    enum FrameType: UInt8 {
        case data, headers, priority, rstStream, settings, pushPromise, ping, goAway, windowUpdate, continuation
    }

    static let size = 9
    /// The protocol's default maximum payload length. Neither side of this module raises it.
    static let maxLength = 16_384
    /// The size of one entry of a SETTINGS frame.
    static let settingSize = 6
    static let ackFlag: UInt8 = 1
    static let endStreamFlag: UInt8 = 1
    static let endHeadersFlag: UInt8 = 4
    static let paddedFlag: UInt8 = 8

    let length: Int
    /// Nil for an extension frame.
    let type: FrameType?
    let flags: UInt8
    let streamID: HTTP2StreamID

    /// Peeks at the header at the start of `bytes`. Returns nil if it is incomplete.
    init?(_ bytes: ByteBuffer) {
        guard let first = bytes.getInteger(at: bytes.readerIndex, as: UInt64.self),
            let streamID = bytes.getInteger(at: bytes.readerIndex + 5, as: Int32.self)
        else { return nil }
        // The first five bytes hold a 24-bit length, the type and the flags.
        length = Int(first >> 40)
        type = FrameType(rawValue: UInt8(truncatingIfNeeded: first >> 32))
        flags = UInt8(truncatingIfNeeded: first >> 24)
        self.streamID = streamID & .max
    }

    func has(_ flag: UInt8) -> Bool { flags & flag != 0 }

    /// Encodes a frame for stream 0.
    static func connectionFrame(_ type: FrameType, flags: UInt8 = 0, payload: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(UInt32(payload.readableBytes) << 8 | UInt32(type.rawValue), flags, UInt32(0))
        frame.writeImmutableBuffer(payload)
        return frame
    }
}

/// A whole frame, with the fields that the connection acts on. A field that the frame is too short for reads as 0.
struct HTTP2Frame {
    let header: FrameHeader
    /// The header and the payload, as a slice that starts at index 0.
    let bytes: ByteBuffer

    /// The 31-bit number that starts the payload: a window increment, a stream dependency or the last stream ID.
    var firstNumber: Int32 { (bytes.getInteger(at: FrameHeader.size) ?? 0) & .max }

    /// The code of an RST_STREAM or GOAWAY frame.
    var errorCode: HTTP2ErrorCode {
        HTTP2ErrorCode(rawValue: bytes.getInteger(at: FrameHeader.size + (header.type == .goAway ? 4 : 0)) ?? 0)
    }

    /// The debug data of a GOAWAY frame.
    var reason: String { bytes.getString(at: FrameHeader.size + 8, length: header.length - 8) ?? "" }

    /// The payload of a DATA frame, without its padding.
    var data: ByteBuffer {
        var (start, length) = (FrameHeader.size, header.length)
        if header.has(FrameHeader.paddedFlag), let padding = bytes.getInteger(at: start, as: UInt8.self) {
            start += 1
            length -= 1 + Int(padding)
        }
        return bytes.getSlice(at: start, length: length) ?? ByteBuffer()
    }
}

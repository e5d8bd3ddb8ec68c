import NIOCore

/// The length, type and flags of an HTTP/2 frame (RFC 9113 §4.1), which are enough to enforce flood limits.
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
    static let endHeadersFlag: UInt8 = 4

    let length: Int
    /// Nil for an extension frame.
    let type: FrameType?
    let flags: UInt8
    /// Whether the stream ID is 0.
    let isForConnection: Bool

    /// Peeks at the header at the start of `bytes`. Returns nil if it is incomplete.
    init?(_ bytes: ByteBuffer) {
        var bytes = bytes
        guard let (first, flags, streamID) = bytes.readMultipleIntegers(as: (UInt32, UInt8, UInt32).self) else {
            return nil
        }
        // The first four bytes hold a 24-bit length and the 8-bit type.
        length = Int(first >> 8)
        type = FrameType(rawValue: UInt8(truncatingIfNeeded: first))
        self.flags = flags
        isForConnection = streamID == 0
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

import NIOCore

/// An HTTP/2 frame (RFC 9113 §4.1).
struct HTTP2Frame {
    enum Kind: UInt8 {
        case data, headers, priority, resetStream, settings, pushPromise, ping, goAway, windowUpdate, continuation
    }

    struct Flags: OptionSet {
        let rawValue: UInt8

        static var endStream: Flags { Flags(rawValue: 0x01) }
        static var acknowledgement: Flags { Flags(rawValue: 0x01) }
        static var endHeaders: Flags { Flags(rawValue: 0x04) }
        static var padded: Flags { Flags(rawValue: 0x08) }
        static var priority: Flags { Flags(rawValue: 0x20) }
    }

    /// The parameters of a SETTINGS frame (RFC 9113 §6.5.2).
    enum Setting: UInt16 {
        case headerTableSize = 1
        case enablePush, maxConcurrentStreams, initialWindowSize, maxFrameSize, maxHeaderListSize
    }

    static let headerSize = 9
    /// The protocol's default maximum payload length, which applies in both directions.
    static let maxPayloadSize = 16_384
    /// The largest stream ID and flow-control window. Both are 31-bit numbers.
    static let maxNumber: UInt32 = 0x7FFF_FFFF

    /// Nil for an extension frame.
    let kind: Kind?
    let flags: Flags
    let streamID: UInt32
    var payload: ByteBuffer

    /// Removes the first frame from `input`. Returns nil if it is incomplete.
    static func read(from input: inout ByteBuffer) throws(HTTP2Error) -> HTTP2Frame? {
        guard let (first, flags, streamID) = input.peekMultipleIntegers(as: (UInt32, UInt8, UInt32).self) else {
            return nil
        }
        // The first four bytes hold a 24-bit length and the 8-bit type.
        let length = Int(first >> 8)
        guard length <= maxPayloadSize else { throw HTTP2Error(.frameSize, "a frame exceeds \(maxPayloadSize) bytes") }
        guard let payload = input.getSlice(at: input.readerIndex + headerSize, length: length) else { return nil }
        input.moveReaderIndex(forwardBy: headerSize + length)
        return HTTP2Frame(
            kind: Kind(rawValue: UInt8(truncatingIfNeeded: first)), flags: Flags(rawValue: flags),
            streamID: streamID & maxNumber, payload: payload)
    }

    /// Removes the padding and priority fields from the payload of a DATA or HEADERS frame.
    mutating func trimPayload() throws(HTTP2Error) {
        let isPadded = flags.contains(.padded)
        let prefix = (isPadded ? 1 : 0) + (kind == .headers && flags.contains(.priority) ? 5 : 0)
        guard prefix > 0 else { return }
        let padding = isPadded ? Int(payload.peekInteger(as: UInt8.self) ?? 0) : 0
        let length = payload.readableBytes - prefix - padding
        guard length >= 0, let content = payload.getSlice(at: payload.readerIndex + prefix, length: length) else {
            throw HTTP2Error(.protocolError, "a frame is shorter than its padding and priority fields")
        }
        payload = content
    }

    /// Checks the payload size of a frame type that has a fixed one.
    func requireSize(_ size: Int) throws(HTTP2Error) {
        guard payload.readableBytes != size else { return }
        throw HTTP2Error(.frameSize, "a frame has \(payload.readableBytes) bytes, expected \(size)")
    }
}

/// An error that ends an HTTP/2 connection (RFC 9113 §5.4.1).
struct HTTP2Error: Error {
    /// The error codes of RST_STREAM and GOAWAY (RFC 9113 §7).
    enum Code: UInt32 {
        case noError, protocolError, internalError, flowControl, settingsTimeout, streamClosed, frameSize
        case refusedStream, cancel, compression, connect, enhanceYourCalm
    }

    let code: Code
    /// The explanation that the client gets in GOAWAY.
    let reason: String

    init(_ code: Code, _ reason: String) {
        self.code = code
        self.reason = reason
    }
}

extension ByteBuffer {
    /// Writes a frame header. The caller writes the `length` bytes of the payload.
    mutating func writeFrameHeader(
        _ kind: HTTP2Frame.Kind, _ flags: HTTP2Frame.Flags = [], streamID: UInt32 = 0, length: Int
    ) {
        writeMultipleIntegers(UInt32(truncatingIfNeeded: length) << 8 | UInt32(kind.rawValue), flags.rawValue, streamID)
    }
}

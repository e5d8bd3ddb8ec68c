import NIOCore

/// Parses a request body with a fixed length or chunked encoding (RFC 9112 section 7.1).
struct BodyReader {
    private enum Part {
        /// Expecting this many more bytes of the body or of the current chunk.
        case data(Int)
        /// Expecting the size line of the next chunk.
        case size
        /// Expecting the CRLF after a chunk.
        case chunkEnd
        /// Expecting trailers, up to an empty line.
        case trailer
        case done
    }

    /// The size limits for a chunk size line and for all trailers together, in bytes.
    private static let maxLineBytes = 4_096
    private static let maxTrailerBytes = 16_384

    private var part: Part
    private let isChunked: Bool
    private var trailerBytes = 0

    init(_ length: HTTPCall.BodyLength) {
        switch length {
        case .none: part = .done
        case .known(let bytes): part = .data(bytes)
        case .chunked: part = .size
        }
        isChunked = length == .chunked
    }

    var isDone: Bool {
        if case .done = part { return true }
        return false
    }

    /// Returns the next bytes of the body, or nil if the body is complete or more input is needed.
    mutating func read(_ input: inout ByteBuffer) throws(RequestError) -> ByteBuffer? {
        while true {
            switch part {
            case .done: return nil
            case .data(let rest):
                guard let bytes = input.readSlice(length: min(rest, input.readableBytes)), bytes.readableBytes > 0
                else { return nil }
                let left = rest - bytes.readableBytes
                part = left > 0 ? .data(left) : isChunked ? .chunkEnd : .done
                return bytes
            case .size:
                guard let line = try line(&input, max: Self.maxLineBytes) else { return nil }
                let size = try ChunkLine.size(line.readableBytesUInt8Span)
                part = size > 0 ? .data(size) : .trailer
            case .chunkEnd:
                guard let line = try line(&input, max: 2) else { return nil }
                guard line.readableBytes == 0 else { throw .malformed(expected: "CRLF after the chunk data") }
                part = .size
            case .trailer:
                guard let line = try line(&input, max: Self.maxTrailerBytes - trailerBytes) else { return nil }
                trailerBytes += line.readableBytes + 2
                if line.readableBytes == 0 {
                    part = .done
                } else {
                    // Trailers are discarded, but a proxy might take an invalid one for the next request.
                    _ = try HeadReader.field(line.readableBytesUInt8Span, 0..<line.readableBytes)
                }
            }
        }
    }

    /// Reads a line and returns it without its CRLF, or nil if it is incomplete.
    private func line(_ input: inout ByteBuffer, max: Int) throws(RequestError) -> ByteBuffer? {
        guard let length = try Self.lineLength(input.readableBytesUInt8Span, max) else { return nil }
        let line = input.readSlice(length: length)
        input.moveReaderIndex(forwardBy: 2)
        return line
    }

    private static func lineLength(_ bytes: Span<UInt8>, _ max: Int) throws(RequestError) -> Int? {
        var length = 0
        while length < bytes.count, bytes[length] != 0x0a {
            guard length < max else { throw .malformed(expected: "shorter lines in a chunked body") }
            length += 1
        }
        guard length < bytes.count else { return nil }
        guard length > 0, bytes[length - 1] == 0x0d else {
            throw .malformed(expected: "lines that end with CRLF")
        }
        return length - 1
    }
}

import NIOCore

/// Frames gRPC messages: a compression flag, a four-byte length and the payload (PROTOCOL-HTTP2.md of the gRPC project,
/// "Length-Prefixed-Message").
enum MessageFraming {
    static let prefixBytes = 5
    /// Messages up to this size are copied into the prefix's buffer. Larger ones are sent as a separate buffer.
    static let maxCopiedBytes = 8_192

    /// Returns the framed message as one buffer, or as prefix and payload if it is large.
    static func frames(of message: ByteBuffer, allocator: ByteBufferAllocator) -> (ByteBuffer, ByteBuffer?) {
        let length = message.readableBytes
        let isCopied = length <= maxCopiedBytes
        var first = allocator.buffer(capacity: prefixBytes + (isCopied ? length : 0))
        first.writeInteger(UInt8(0))
        first.writeInteger(UInt32(truncatingIfNeeded: length))
        guard isCopied else { return (first, message) }
        first.writeImmutableBuffer(message)
        return (first, nil)
    }

    /// Returns several framed messages in one buffer.
    static func frame(of messages: ArraySlice<ByteBuffer>, allocator: ByteBufferAllocator) -> ByteBuffer {
        var frame = allocator.buffer(capacity: messages.reduce(0) { $0 + prefixBytes + $1.readableBytes })
        for message in messages {
            frame.writeInteger(UInt8(0))
            frame.writeInteger(UInt32(truncatingIfNeeded: message.readableBytes))
            frame.writeImmutableBuffer(message)
        }
        return frame
    }
}

/// Splits the bytes of a stream into gRPC messages.
///
/// The caller drains all complete messages after each append, so the buffer stays below one message plus one frame.
struct MessageReader {
    private let maxBytes: Int
    private let encoding: String?
    private(set) var buffer: ByteBuffer?

    /// - Parameters:
    ///   - maxBytes: The maximum message size.
    ///   - encoding: The value of the `grpc-encoding` header.
    init(maxBytes: Int, encoding: String?) {
        self.maxBytes = maxBytes
        self.encoding = encoding == "identity" || encoding == "" ? nil : encoding
    }

    /// The number of bytes not yet returned as a message.
    var bufferedBytes: Int { buffer?.readableBytes ?? 0 }

    mutating func append(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        guard buffer != nil else {
            // A slice retains the whole read buffer, so each small message that is queued would otherwise pin one.
            let isSmall = bytes.storageCapacity > 4 * bytes.readableBytes
            buffer = isSmall ? ByteBuffer(bytes: bytes.readableBytesView) : bytes
            return
        }
        buffer?.writeImmutableBuffer(bytes)
    }

    /// Returns the next message, or nil if it is incomplete.
    ///
    /// - Throws: The status that grpc-go uses for an oversized, compressed or malformed message.
    mutating func next() throws(GRPCStatus) -> ByteBuffer? {
        guard let buffer, let flag = buffer.getInteger(at: buffer.readerIndex, as: UInt8.self),
            let length = buffer.getInteger(at: buffer.readerIndex + 1, as: UInt32.self).map({ Int($0) })
        else {
            if let buffer { compact(buffer) }
            return nil
        }
        guard length <= maxBytes else {
            throw GRPCStatus(
                .resourceExhausted, "grpc: received message larger than max (\(length) vs. \(maxBytes))")
        }
        guard buffer.readableBytes >= MessageFraming.prefixBytes + length else {
            compact(buffer)
            return nil
        }
        try check(flag: flag)
        self.buffer?.moveReaderIndex(forwardBy: MessageFraming.prefixBytes)
        let message = self.buffer?.readSlice(length: length)
        if self.buffer?.readableBytes == 0 { self.buffer = nil }
        return message
    }

    /// Copies a small remainder so that it does not retain the whole read buffer.
    private mutating func compact(_ rest: ByteBuffer) {
        guard rest.storageCapacity > Self.maxSpareBytes + 2 * rest.readableBytes else { return }
        buffer = ByteBuffer(bytes: rest.readableBytesView)
    }

    private static let maxSpareBytes = 512

    private func check(flag: UInt8) throws(GRPCStatus) {
        switch (flag, encoding) {
        case (0, nil):
            break
        case (0...1, let encoding?):
            throw GRPCStatus(.unimplemented, "grpc: Decompressor is not installed for grpc-encoding \"\(encoding)\"")
        case (1, nil):
            throw GRPCStatus(.internalError, "grpc: compressed flag set with identity or empty encoding")
        default:
            throw GRPCStatus(.internalError, "grpc: received unexpected payload format \(flag)")
        }
    }

    mutating func drop() { buffer = nil }
}

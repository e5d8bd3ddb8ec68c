import NIOCore

/// The state that a connection tracks for one HTTP/2 stream. Subclasses add application state. Confined to the event
/// loop.
class ConnectionStream {
    /// Data to send.
    struct Write {
        var data: ByteBuffer
        var isLast: Bool
        var onWritten: ((Bool) -> Void)?
    }

    final let id: HTTP2StreamID
    /// Whether the peer has sent END_STREAM.
    final var remoteEnded = false
    /// Whether this side has written END_STREAM.
    final var localEnded = false
    final var isClosed = false
    /// Whether the stream was reset because the peer violated the protocol.
    final var hasProtocolError = false
    /// Whether the head of the request, or of the final response, has arrived.
    final var hasPeerHead = false
    /// Whether the stream is in the connection's `sendQueue`.
    final var isQueued = false
    /// What remains of the peer's `content-length`, if it sent one.
    final var expectedBytes: Int?
    /// The writes that are waiting for flow control, and the trailers that follow them.
    final var blockedWrites: [Write] = []
    final var blockedTrailers: HeaderFields?

    init(id: HTTP2StreamID) { self.id = id }

    final var hasBlockedData: Bool { !blockedWrites.isEmpty }

    /// Queues a write. Small ones are combined, because each has a memory overhead.
    final func block(_ write: Write) {
        guard let last = blockedWrites.indices.last, blockedWrites[last].onWritten == nil,
            blockedWrites[last].data.writerIndex + write.data.readableBytes <= FrameHeader.maxLength
        else { return blockedWrites.append(write) }
        blockedWrites[last].data.writeImmutableBuffer(write.data)
        blockedWrites[last].isLast = write.isLast
        blockedWrites[last].onWritten = write.onWritten
    }

    /// Removes and returns the first blocked write, or as much of it as fits into `maxBytes`.
    final func takeBlocked(maxBytes: Int) -> Write {
        guard blockedWrites[0].data.readableBytes > maxBytes,
            let part = blockedWrites[0].data.readSlice(length: maxBytes)
        else { return blockedWrites.removeFirst() }
        return Write(data: part, isLast: false)
    }

    final func dropBlockedWrites() {
        guard hasBlockedData else { return }
        blockedTrailers = nil
        for write in exchange(&blockedWrites, with: []) { write.onWritten?(false) }
    }
}

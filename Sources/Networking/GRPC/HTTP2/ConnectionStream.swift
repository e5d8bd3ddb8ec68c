import NIOCore

/// The HTTP/2 state of one stream. Subclasses add application state. Confined to the event loop.
class ConnectionStream {
    /// A pending write of data or headers.
    struct Piece {
        var data = ByteBuffer()
        var fields: HeaderBlock?
        var isLast: Bool
        /// Called with whether the data was sent, possibly after the stream has closed.
        var onWritten: ((Bool) -> Void)?
    }

    /// New data is appended to the previous pending write if that is at most this large.
    static let maxCoalescedBytes = 16_384

    final let id: UInt32
    /// Whether the peer has sent END_STREAM.
    final var remoteEnded = false
    /// Whether this side has written END_STREAM.
    final var localEnded = false
    final var isClosed = false
    /// False while the stream is queued behind the peer's concurrent stream limit.
    final var isOpen = true
    final var sendWindow = 0
    final var receiveWindow = 0
    /// The number of body bytes still expected, if there was a `content-length`.
    final var bodyLeft: Int?
    final var pieces: [Piece] = []
    /// Whether the stream is in the round-robin send queue.
    final var isQueued = false

    init(id: UInt32) { self.id = id }

    final func wait(_ piece: Piece) {
        if piece.fields == nil, piece.onWritten == nil, let last = pieces.indices.last, pieces[last].fields == nil,
            pieces[last].onWritten == nil, pieces[last].data.readableBytes <= Self.maxCoalescedBytes
        {
            pieces[last].data.writeImmutableBuffer(piece.data)
            pieces[last].isLast = piece.isLast
        } else {
            pieces.append(piece)
        }
    }
}

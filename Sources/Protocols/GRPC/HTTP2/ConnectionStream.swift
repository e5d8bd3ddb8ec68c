import NIOCore
import NIOHTTP2

/// The state that a connection tracks for one HTTP/2 stream. Subclasses add application state. Confined to the event
/// loop.
class ConnectionStream {
    final let id: HTTP2StreamID
    /// Whether the peer has sent END_STREAM.
    final var remoteEnded = false
    /// Whether this side has written END_STREAM.
    final var localEnded = false
    final var isClosed = false
    /// Whether `NIOHTTP2Handler` reset the stream because the peer violated the protocol.
    final var hasProtocolError = false
    final var receiveWindow = 0
    /// The peer's window updates minus the bytes sent. Adding the peer's initial window size gives the send window.
    final var sendWindowOffset = 0
    /// The bytes that are waiting for flow control in `NIOHTTP2Handler`.
    final var blockedBytes = 0
    /// Small writes that are combined while `blockedBytes` is not 0, because each queued frame has a memory overhead.
    final var coalescedData: ByteBuffer?
    /// Whether the stream ends with an empty DATA frame.
    final var endsWithEmptyFrame = false

    init(id: HTTP2StreamID) { self.id = id }

    /// Whether any data is waiting for flow control.
    final var hasBlockedData: Bool { blockedBytes > 0 || coalescedData != nil }
}

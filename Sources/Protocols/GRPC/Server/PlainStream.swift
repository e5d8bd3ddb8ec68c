import Basics
import NIOCore

/// The stream of a plain HTTP request, as opposed to a gRPC call. Confined to the connection's event loop.
final class PlainStream: ConnectionStream, HTTP2Stream {
    /// The estimated memory overhead of a request in bytes, excluding its headers.
    static let overheadBytes = 2_048

    /// The reference cycle ends when the stream closes. A weak reference would slow down every use of the connection.
    private let connection: ServerConnection
    /// The request's handler. Nil after `closed` has been called.
    var request: (any HTTP2Request)?
    /// Whether the last frame of the response has been queued. It may not have been sent yet.
    var isFinished = false
    /// The bytes charged to the memory budget until the stream closes.
    let reservedBytes: Int
    /// When the client last made progress on the blocked data.
    var unsentSince = NIODeadline.distantPast
    /// Whether the stream is being reset because the client stopped reading.
    var isUnread = false

    init(id: HTTP2StreamID, connection: ServerConnection, reservedBytes: Int) {
        self.connection = connection
        self.reservedBytes = reservedBytes
        super.init(id: id)
    }

    func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool) {
        connection.send(status: status, fields, isLast: isLast, on: self)
    }

    func send(_ bytes: [UInt8], isLast: Bool, onWritten: @escaping (Bool) -> Void) {
        connection.send(bytes, isLast: isLast, on: self, onWritten: onWritten)
    }

    func abort() { connection.abort(self, .internalError) }
}

package import NIOCore

/// A streaming response body. The socket is read only on demand.
package struct HTTPBody: Sendable {
    private let connection: HTTPConnection
    private let failure: @Sendable (HTTPTransportError) -> HTTPRequestError
    private var isFinished = false

    /// - Parameter failure: Adds the server and the request to an error.
    init(_ connection: HTTPConnection, failure: @escaping @Sendable (HTTPTransportError) -> HTTPRequestError) {
        self.connection = connection
        self.failure = failure
    }

    /// Returns the next chunk, or nil at the end. Throws on a timeout or if the connection closes early.
    package mutating func next() async throws(HTTPRequestError) -> ByteBuffer? {
        guard !isFinished else { return nil }
        do {
            let chunk = try await connection.next()
            isFinished = chunk == nil
            return chunk
        } catch {
            isFinished = true
            throw failure(error)
        }
    }

    /// Calls `handleLine` for each line, without its newline. Bytes after the last newline are dropped, because they
    /// may be an incomplete line.
    ///
    /// - Parameter max: The maximum line length in bytes. A longer line causes an error.
    package mutating func forEachLine(max: Int, _ handleLine: ([UInt8]) async throws -> Void) async throws {
        var line: [UInt8] = []
        while let chunk = try await next() {
            var rest = chunk.readableBytesView[...]
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                line += rest[..<end]
                rest = rest[(end + 1)...]
                try await handleLine(line)
                line.removeAll(keepingCapacity: true)
            }
            line += rest
            guard line.count <= max else { throw failure(.tooLong(max)) }
        }
    }

    /// Abandons the rest of the body.
    package func finish() { if !isFinished { connection.finish() } }
}

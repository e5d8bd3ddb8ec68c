// These protocols decouple the HTTP/2 transport from the code that handles requests. All calls happen on the
// connection's event loop.

/// The head of an HTTP/2 request. Pseudo-headers are named properties (RFC 9113 §8.3.1); other headers are in `fields`,
/// in their original order and with lowercase names.
package struct HTTP2Head: Sendable {
    package var method: String
    package var scheme: String
    package var authority: String?
    package var path: String
    package var fields: [(name: String, value: String)]
    /// Whether the request ends with its head, that is, has no body.
    package var isWhole: Bool

    package init(
        method: String, scheme: String, authority: String?, path: String, fields: [(name: String, value: String)] = [],
        isWhole: Bool = true
    ) {
        self.method = method
        self.scheme = scheme
        self.authority = authority
        self.path = path
        self.fields = fields
        self.isWhole = isWhole
    }
}

/// Creates a handler for each request on one connection.
package protocol HTTP2RequestHandlerFactory: AnyObject {
    /// Returns the handler for a new request whose response is written to `stream`.
    func request(on stream: any HTTP2Stream) -> any HTTP2Request
}

/// Receives the events of one request. `begin` is called first, and nothing is called after `closed`.
package protocol HTTP2Request: AnyObject {
    func begin(_ head: HTTP2Head)
    /// Delivers a chunk of the request body.
    func received(_ bytes: [UInt8])
    /// Signals the end of the request body.
    func ended()
    /// Signals that the server is shutting down. An open-ended response must finish now.
    func serverWillStop()
    /// Called exactly once, when either side has closed the stream.
    ///
    /// - Parameter isUnread: Whether the stream was closed because the client did not read the response for too long.
    func closed(isUnread: Bool)
}

/// The stream that a response is written to. Writes after the last part, or after the stream has closed, are discarded.
package protocol HTTP2Stream: AnyObject {
    /// Sends the response head.
    ///
    /// - Parameters:
    ///   - fields: The headers, with lowercase names.
    ///   - isLast: Whether the response has no body. If true, the rest of the request is discarded.
    func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool)

    /// Sends a chunk of the response body.
    ///
    /// - Parameter onWritten: Called with true once the client's flow-control window has admitted all the bytes, or
    ///   with false if it never will.
    func send(_ bytes: [UInt8], isLast: Bool, onWritten: @escaping (Bool) -> Void)

    /// Aborts the response in a way that the client can detect.
    func abort()
}

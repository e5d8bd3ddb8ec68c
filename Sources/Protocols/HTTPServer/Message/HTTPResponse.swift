/// An API's response, before the listener adds framing headers and `Date`.
package struct HTTPResponse: Sendable {
    /// Sends one chunk of a streamed body and waits until it is written. Throws if the client has disconnected.
    package typealias Send = @Sendable ([UInt8]) async throws -> Void

    package enum Body: Sendable {
        case bytes([UInt8])
        /// A body that is streamed until the closure returns. Its task is cancelled when the client disconnects or the
        /// server shuts down. `CancellationError` ends the body normally; any other error aborts it (see
        /// `StreamAbortedError`).
        case stream(@Sendable (@escaping Send) async throws -> Void)
    }

    package var status: HTTPStatus
    package var headers: HTTPFields
    package var body: Body
    /// Whether the response lists nothing, which a node that may lack data must not claim.
    package private(set) var isEmptyList: Bool = false

    package init(status: HTTPStatus, headers: HTTPFields = HTTPFields(), body: Body = .bytes([])) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// Returns a 303 redirect to a path on this server (RFC 9110 section 15.4.4).
    package static func redirect(to location: String) -> HTTPResponse {
        HTTPResponse(status: .seeOther, headers: [.location: location])
    }

    /// Returns a 304 instead if the request's `If-None-Match` has this response's `ETag` (RFC 9110 §13.1.2).
    package func conditional(on call: HTTPCall) -> HTTPResponse {
        guard let known = call.headers[.ifNoneMatch], let tag = headers[.entityTag] else { return self }
        func quoted(_ tag: Substring) -> Substring { tag.hasPrefix("W/") ? tag.dropFirst(2) : tag }
        let tags: [Substring] = known.split(separator: ",").map { quoted(HeaderText.trimmed($0)) }
        guard tags == ["*"] || tags.contains(quoted(tag[...])) else { return self }
        var response = HTTPResponse(status: .notModified, headers: headers).listing(isEmpty: isEmptyList)
        response.headers[.contentEncoding] = nil
        return response
    }

    /// Returns this response with `isEmptyList` set.
    package func listing(isEmpty: Bool) -> HTTPResponse {
        var response: HTTPResponse = self
        response.isEmptyList = isEmpty
        return response
    }

    /// The bytes of a body that is not streamed; empty for streams.
    package var bytes: [UInt8] {
        if case .bytes(let bytes) = body { return bytes }
        return []
    }
}

/// Thrown by a streamed body to abort the response midway, so that the client retries.
package struct StreamAbortedError: Error {
    package init() {}
}

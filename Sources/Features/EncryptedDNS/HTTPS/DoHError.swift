import HTTPServer

/// The reason that a DNS over HTTPS request gets an HTTP error. DNS errors such as REFUSED have the status 200.
enum DoHError: Error {
    case missingParameter
    case invalidEncoding
    case tooShort(bytes: Int)
    case tooLarge
    /// The DNS server does not respond to the message, for example because it is a response.
    case notAQuery
    case contentType(String?)
    case method(String)
    case notFound
    /// The query was deferred and got no response, for example because the server is shutting down.
    case noResponse
    /// The connection has reached the `DeferredQueryLimit`.
    case tooManyDeferred
    /// The HTTP listener rejected the request.
    case rejected(RequestRejection)

    private static let mediaType = "text/plain; charset=utf-8"

    var status: HTTPStatus { details.status }

    var response: HTTPResponse {
        var response = HTTPResponse(
            status: status, headers: [.contentType: Self.mediaType, .xContentTypeOptions: "nosniff"],
            body: .bytes(Array("\(details.message)\n".utf8)))
        if case .method = self { response.headers[.allow] = "GET, POST" }
        return response
    }

    private var details: (status: HTTPStatus, message: String) {
        switch self {
        case .missingParameter: (.badRequest, "the dns parameter is missing; expected a DNS query in base64url")
        case .invalidEncoding: (.badRequest, "the dns parameter is not valid base64url")
        case .tooShort(let bytes): (.badRequest, "the DNS message has \(bytes) bytes; expected at least 12")
        case .tooLarge: (.contentTooLarge, "the DNS message exceeds \(DoHRequest.maxMessageBytes) bytes")
        case .notAQuery: (.badRequest, "the DNS message is not a query")
        case .contentType(let type):
            (
                .unsupportedMediaType,
                "Content-Type is \(type.map { "\"\(HeaderText.fieldValue($0, limit: 100))\"" } ?? "missing"); "
                    + "expected \(DoHRequest.mediaType)"
            )
        case .method(let method): (.methodNotAllowed, "the method is \(method.prefix(20)); expected GET or POST")
        case .notFound: (.notFound, "this port serves only \(DoHRequest.path)")
        case .noResponse: (.serviceUnavailable, "the DNS server did not respond")
        case .tooManyDeferred:
            (
                .tooManyRequests,
                "this connection has \(DeferredQueryLimit.perConnection) unanswered queries; try again later"
            )
        case .rejected(let rejection): Self.details(of: rejection)
        }
    }

    private static func details(of rejection: RequestRejection) -> (status: HTTPStatus, message: String) {
        switch rejection {
        case .malformed(let expected): (.badRequest, "malformed request; expected \(expected)")
        case .hosts(let count): (.badRequest, "the request has \(count) Host headers; expected one")
        case .expectation: (.expectationFailed, "Expect must be 100-continue")
        case .unsupportedTransferCoding: (.notImplemented, "Transfer-Encoding must be chunked")
        case .crossOrigin(let origin): (.forbidden, APIError.crossOrigin(origin).detail)
        case .foreignHost(let host): (.forbidden, APIError.foreignHost(host).detail)
        case .headTooLong(let limit): (.requestHeaderFieldsTooLarge, "the headers exceed \(limit) bytes")
        case .bodyTooLong, .tooManyValues: DoHError.tooLarge.details
        case .bodyTooSlow: (.requestTimeout, "the request body did not arrive in time")
        case .tooManyConnections: (.serviceUnavailable, "too many connections; try again later or raise --memory-limit")
        case .noMemory:
            (.serviceUnavailable, "too many requests are in progress; try again later or raise --memory-limit")
        // The other rejections come from the routing and authentication of the APIs.
        default: (.badRequest, "invalid request")
        }
    }
}

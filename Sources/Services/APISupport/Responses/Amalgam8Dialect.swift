package import HTTPServer
import JSON
package import RegistryStore

/// The dialect of the HTTP API. Error messages match Amalgam8's, because its clients compare them. The specific reason
/// is added in the body and in the `Error-Detail` header.
package struct Amalgam8Dialect: APIDialect {
    private let requestIDs: RequestIDs

    package init(clock: RegistryClock = .system) { requestIDs = RequestIDs(clock: clock) }

    package func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        .bearer(in: call.headers)
    }

    package var usesOnlyBearerTokens: Bool { true }

    package func accepts(contentType: String?) -> Bool { HeaderText.isJSON(contentType: contentType) }

    package func response(for error: APIError) -> HTTPResponse {
        var response = HTTPResponse.json(error.status) { json in
            json.member("Error", error.message)
            json.member("detail", error.detail)
        }
        response.headers[.errorDetail] = HeaderText.fieldValue(error.detail)
        if let seconds = error.retryAfterSeconds { response.headers[.retryAfter] = "\(seconds)" }
        if let allowed = error.allowed { response.headers[.allow] = allowed }
        return response
    }

    package func complete(_ response: inout HTTPResponse, to call: HTTPCall) {
        let id = requestIDs.next()
        if response.headers[.contentType] == nil { response.headers.append(.contentType, HTTPResponse.jsonType) }
        response.headers.append(.vary, "Accept-Encoding")
        response.headers.append(.requestID, id)
        response.headers.append(.legacyRequestID, id)
        if !response.bytes.isEmpty, HeaderText.acceptsGzip(call.headers[.acceptEncoding]) { response.compress() }
    }

    // Errors never echo the path or the token, because either may contain a secret.
    package func error(for rejection: RequestRejection) -> APIError {
        let malformed = "Malformed request"
        return switch rejection {
        case .malformed(let expected): APIError(.badRequest, malformed, detail: "expected \(expected)")
        case .hosts(let count): APIError(.badRequest, malformed, detail: "Host: expected one, got \(count)")
        case .expectation: APIError(.expectationFailed, malformed, detail: "Expect: only 100-continue is supported")
        case .unsupportedTransferCoding:
            APIError(.notImplemented, "Unsupported transfer coding", detail: "Transfer-Encoding: expected chunked")
        case .crossOrigin(let origin): APIError.crossOrigin(origin)
        case .foreignHost(let host): APIError.foreignHost(host)
        case .notReady: APIError.notReady
        case .namespaceRejected(let error): error
        case .headTooLong(let limit):
            APIError(
                .requestHeaderFieldsTooLarge, "Request header fields exceed \(limit) bytes",
                detail: "headers: the request line and headers are too large")
        case .bodyTooLong(let limit):
            APIError(
                .contentTooLarge, "Request body exceeds \(limit) bytes", detail: "body: the request body is too large")
        case .tooManyValues(let count, let limit):
            APIError(
                .contentTooLarge, "Request body has too many values",
                detail: "body: about \(count) values, expected at most \(limit); send less or raise --memory-limit")
        case .bodyTooSlow:
            APIError(
                .requestTimeout, "Request body did not arrive in time",
                detail: "body: timed out waiting for the rest of the body")
        case .tooManyConnections:
            APIError(
                .serviceUnavailable, "Too many connections",
                detail: "the connection limit is reached; close idle connections, or raise --memory-limit if it is set")
        case .noMemory(let byteCount):
            APIError(
                .serviceUnavailable, "Too much request and response data in flight",
                detail: "no memory is free for another \(byteCount) bytes; request less data, retry later, or raise "
                    + "--memory-limit")
        case .noRoute:
            APIError(.notFound, "Resource not found", detail: "path: no such route; /openapi.json lists the HTTP API")
        case .wrongMethod(let allowed): APIError(methods: allowed.map(\.text).joined(separator: ", "))
        case .malformedPath:
            APIError(.badRequest, "Malformed request path", detail: "path: \(URLText.invalidEncodingDetail)")
        case .contentType:
            APIError(
                .unsupportedMediaType, "Bad Content-Type or charset, expected 'application/json'",
                detail: "Content-Type: expected application/json, with charset UTF-8 or no charset")
        case .noCredentials:
            APIError(
                .unauthorized, "Missing request Authorization header",
                detail: "Authorization: expected \"Bearer TOKEN\"")
        case .malformedCredentials:
            APIError(
                .unauthorized, "Malformed request Authorization header, expecting Bearer Token",
                detail: "Authorization: expected \"Bearer TOKEN\"")
        case .refusedCredentials:
            APIError(
                .unauthorized, "Authorization failure, invalid token",
                detail: "Authorization: the token is invalid or expired, or this server does not use tokens")
        case .issuerUnavailable:
            APIError(
                .serviceUnavailable, "Authorization failure, unable to validate token with issuer",
                detail: "the server is too busy to verify credentials; retry later")
        case .operatorsOnly(let hasToken):
            APIError(
                .forbidden, "Operator access required",
                detail: hasToken
                    ? "Authorization: expected the operator token (--operator-token-file)"
                    : "the server has no --operator-token-file, so only local clients can use this route")
        case .quotaExceeded(let seconds):
            APIError(
                .tooManyRequests, "Too many requests",
                detail: "the namespace has exceeded its rate limit (--namespace-rate)",
                retryAfterSeconds: seconds)
        }
    }
}

extension HeaderName {
    /// The request ID header that Amalgam8's Go client reads.
    static let legacyRequestID = HeaderName("Sd-Request-Id")
}

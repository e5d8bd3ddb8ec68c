package import HTTPServer
package import RegistryStore

/// How the admin API speaks: in the words of Amalgam8's registry, whose clients compare them, and with the reason
/// beside them in the body and in the field `Error-Detail`.
package struct Amalgam8Manners: DoorManners {
    private let requestIDs: RequestIDs

    package init(clock: RegistryClock = .system) { requestIDs = RequestIDs(clock: clock) }

    package func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        .bearer(in: call.headers)
    }

    package func takes(contentType: String?) -> Bool { HeaderText.isJSON(contentType: contentType) }

    package func answer(to error: APIError) -> HTTPAnswer {
        var answer = HTTPAnswer.json(error.status) { json in
            json.member("Error", error.message)
            json.member("detail", error.detail)
        }
        answer.headers[.errorDetail] = HeaderText.fieldValue(error.detail)
        if let seconds = error.retryAfterSeconds { answer.headers[.retryAfter] = "\(seconds)" }
        if let allowed = error.allowed { answer.headers[.allow] = allowed }
        return answer
    }

    package func complete(_ answer: inout HTTPAnswer, to call: HTTPCall) {
        let id = requestIDs.next()
        if answer.headers[.contentType] == nil { answer.headers.append(.contentType, HTTPAnswer.jsonType) }
        answer.headers.append(.vary, "Accept-Encoding")
        answer.headers.append(.requestID, id)
        answer.headers.append(.legacyRequestID, id)
        if case .bytes(let bytes) = answer.body, !bytes.isEmpty, answer.headers[.contentEncoding] == nil,
            HeaderText.acceptsGzip(call.headers[.acceptEncoding])
        {
            answer.body = .bytes(Gzip.compress(bytes))
            answer.headers.append(.contentEncoding, "gzip")
        }
    }

    // Paths may hold tokens, and tokens are secrets: neither is repeated.
    package func error(for fault: RequestFault) -> APIError {
        let malformed = "Malformed request"
        return switch fault {
        case .malformed(let expected): APIError(.badRequest, malformed, detail: "expected \(expected)")
        case .hosts(let count): APIError(.badRequest, malformed, detail: "Host: expected one, got \(count)")
        case .expectation: APIError(.expectationFailed, malformed, detail: "Expect: only 100-continue can be met")
        case .unsupportedTransferCoding:
            APIError(.notImplemented, "Unsupported transfer coding", detail: "Transfer-Encoding: expected chunked")
        case .crossOrigin(let origin): APIError.crossOrigin(origin)
        case .foreignHost(let host): APIError.foreignHost(host)
        case .notReady: APIError.notReady
        case .namespaceRejected(let error): error
        case .headTooLong(let bound):
            APIError(
                .requestHeaderFieldsTooLarge, "Request header fields exceed \(bound) bytes",
                detail: "head: longer than this server takes")
        case .bodyTooLong(let bound):
            APIError(
                .contentTooLarge, "Request body exceeds \(bound) bytes", detail: "body: longer than this server takes")
        case .bodyTooSlow:
            APIError(.requestTimeout, "Request body did not arrive in time", detail: "body: its end did not come")
        case .tooManyConnections:
            APIError(
                .serviceUnavailable, "Too many connections", detail: "as many as may be are open; close some")
        case .noMemory(let octets):
            APIError(
                .serviceUnavailable, "Too many long answers wait for their readers",
                detail: "this one has \(octets) bytes; ask for less, or later")
        case .noRoute:
            APIError(.notFound, "Resource not found", detail: "path: nothing is served there in this version")
        case .wrongMethod(let allowed): APIError(methods: allowed.map(\.text).joined(separator: ", "))
        case .malformedPath: APIError(.badRequest, "Malformed request path", detail: "path: \(URLText.fault)")
        case .contentType:
            APIError(
                .unsupportedMediaType, "Bad Content-Type or charset, expected 'application/json'",
                detail: "Content-Type: expected application/json, with no charset but UTF-8")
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
                detail: "Authorization: the token belongs to no namespace of this server")
        case .issuerAway:
            APIError(
                .serviceUnavailable, "Authorization failure, unable to validate token with issuer",
                detail: "the issuer of tokens does not answer")
        case .operatorsOnly(let hasToken):
            APIError(
                .forbidden, "This concerns all tenants, and is the operators'",
                detail: hasToken
                    ? "Authorization: expected the token of --operator-token-file"
                    : "without --operator-token-file it is answered on the server's own machine alone")
        case .quotaUsedUp(let seconds):
            APIError(
                .tooManyRequests, "Too many requests", detail: "the namespace has made as many as it may in a second",
                retryAfterSeconds: seconds)
        }
    }
}

extension FieldName {
    /// The id of a request under the name that Amalgam8's Go client looks for.
    static let legacyRequestID = FieldName("Sd-Request-Id")
}

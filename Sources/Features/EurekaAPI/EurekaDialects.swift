import APISupport
import HTTPServer

/// The HTTP conventions of Amalgam8's Eureka routes. They match its other routes, except that the token may be in the
/// path.
struct TokenPathDialect: APIDialect {
    var apiName: String { "eureka" }
    let base: any APIDialect
    /// Whether the first parameter of the path is the token.
    let hasToken: Bool

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        if call.headers[.authorization] != nil || !hasToken { return base.credentials(of: call, parameters) }
        return .token(parameters[0])
    }

    func accepts(contentType: String?) -> Bool { base.accepts(contentType: contentType) }
    func error(for rejection: RequestRejection) -> APIError { base.error(for: rejection) }
    func response(for error: APIError) -> HTTPResponse { base.response(for: error) }
    func complete(_ response: inout HTTPResponse, to call: HTTPCall) { base.complete(&response, to: call) }
}

/// The HTTP conventions of Netflix's routes.
struct NetflixDialect: APIDialect {
    var apiName: String { "eureka" }
    let base: any APIDialect

    /// Eureka clients use Basic authentication, with the credentials in the server's URL.
    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        let basic = Credentials.basic(in: call.headers)
        return basic == .malformed ? base.credentials(of: call, parameters) : basic
    }

    func accepts(contentType: String?) -> Bool {
        // Parameters do not count: any web page may post `text/plain;x=json` without a preflight.
        let type = (contentType ?? "").prefix { $0 != ";" }.lowercased()
        return type.contains("json") || type.contains("xml")
    }

    func error(for rejection: RequestRejection) -> APIError {
        guard case .contentType = rejection else { return base.error(for: rejection) }
        return APIError(
            .unsupportedMediaType, "Bad Content-Type",
            detail: "Content-Type: expected application/json or application/xml")
    }

    /// Responds with one line of text, but with no body for 404: Spring's client would parse it as an instance, fail,
    /// and never register again.
    func response(for error: APIError) -> HTTPResponse {
        var response = base.response(for: error)
        response.headers[.contentType] = "text/plain; charset=utf-8"
        response.body = .bytes(error.status == .notFound ? [] : Array("\(error.message): \(error.detail)\n".utf8))
        return response
    }

    func complete(_ response: inout HTTPResponse, to call: HTTPCall) {
        if response.headers[.contentType] == nil { response.headers[.contentType] = DocumentWriter.xmlType }
        response.headers.append(.vary, "Accept")
        base.complete(&response, to: call)
    }
}

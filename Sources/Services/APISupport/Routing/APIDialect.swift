package import HTTPServer

/// The conventions of one API: where its clients put credentials, which content types it accepts, and how it encodes
/// errors. Compatible APIs match the server that they emulate.
package protocol APIDialect: Sendable {
    /// The API's name in the history.
    var apiName: String { get }

    /// Extracts the credentials from a request's headers, path or query.
    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials

    /// Whether `credentials` reads only a bearer token, so that a repeated `Authorization` header has the same result.
    var usesOnlyBearerTokens: Bool { get }

    /// Returns whether the API accepts a body with this content type.
    func accepts(contentType: String?) -> Bool

    func error(for rejection: RequestRejection) -> APIError

    func response(for error: APIError) -> HTTPResponse

    /// Adds the headers and encoding that all of the API's responses share.
    func complete(_ response: inout HTTPResponse, to call: HTTPCall)
}

extension APIDialect {
    package var apiName: String { "http" }
    package var usesOnlyBearerTokens: Bool { false }
}

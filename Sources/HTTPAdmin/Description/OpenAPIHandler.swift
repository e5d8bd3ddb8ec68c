package import APISupport
import HTTPServer
import RegistryStore

/// Serves the OpenAPI document at `/openapi.json`, without authentication.
package struct OpenAPIHandler: Sendable {
    private static let text = Array(DescriptionText.whole.utf8)
    /// A weak ETag, because the document is also served compressed.
    private static let tag = "W/\"\(SHA256.hex(text, digits: 16))\""

    package init() {}

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let operation = Operation("Description", access: .open) { invocation in
            .now(.success(Self.response(to: invocation.call)))
        }
        for method in [RequestMethod.get, .head] { routes.add(method, "/openapi.json", operation) }
    }

    private static func response(to call: HTTPCall) -> HTTPResponse {
        let headers: HTTPFields = [.eTag: tag, .cacheControl: "no-cache"]
        let clientTags = call.headers[.ifNoneMatch] ?? ""
        // The tag matches regardless of the content encoding.
        let isCached = clientTags == "*" || clientTags.split(separator: ",").contains { HeaderText.trimmed($0) == tag }
        if isCached { return HTTPResponse(status: .notModified, headers: headers) }
        var response = HTTPResponse(status: .ok, headers: headers, body: .bytes(text))
        response.headers[.contentType] = HTTPResponse.jsonType
        return response
    }
}

extension HeaderName {
    fileprivate static let eTag = HeaderName("ETag")
    fileprivate static let ifNoneMatch = HeaderName("If-None-Match")
}

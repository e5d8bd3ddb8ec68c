package import APISupport
import CEmbeddedFiles
import HTTPServer
import RegistryStore

/// Serves the OpenAPI document at `/openapi.json`, without authentication.
package struct OpenAPIHandler: Sendable {
    // SAFETY: every embedded file is a constant that ends in NUL.
    private static let text: [UInt8] = Array(unsafe String(cString: embedded_openapi_json).utf8)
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
        let headers: HTTPFields = [.entityTag: tag, .cacheControl: "no-cache", .contentType: HTTPResponse.jsonType]
        return HTTPResponse(status: .ok, headers: headers, body: .bytes(text)).conditional(on: call)
    }
}

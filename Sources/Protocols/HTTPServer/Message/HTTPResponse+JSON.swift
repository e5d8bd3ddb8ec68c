package import JSON

extension HTTPResponse {
    package static let jsonType = "application/json; charset=utf-8"

    package static func json(_ status: HTTPStatus, _ json: JSONWriter) -> HTTPResponse {
        HTTPResponse(status: status, headers: [.contentType: jsonType], body: .bytes(json.bytes))
    }

    package static func json(_ status: HTTPStatus, _ value: JSONValue) -> HTTPResponse {
        HTTPResponse(status: status, headers: [.contentType: jsonType], body: .bytes(value.serialized()))
    }

    /// Returns a response with a JSON object whose fields the closure writes.
    package static func json(
        _ status: HTTPStatus, _ members: (inout JSONWriter) -> Void
    ) -> HTTPResponse {
        var json = JSONWriter()
        json.object(members)
        return .json(status, json)
    }
}

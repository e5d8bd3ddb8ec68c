import HTTPServer
import RegistryStore

extension HTTPResponse {
    private static let historyHeader = HeaderName("X-Regdns-History-Id")

    /// The response with the ID of the request's history entry, so that the client can undo it.
    var withHistoryID: HTTPResponse {
        var response: HTTPResponse = self
        response.headers[Self.historyHeader] = WriteAuthor.current?.entryID
        return response
    }
}

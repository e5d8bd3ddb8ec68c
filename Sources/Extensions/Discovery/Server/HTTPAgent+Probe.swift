package import HTTPClient

extension HTTPAgent {
    /// Whether the server responds in time. Client errors count as a response; server errors do not, because a proxy
    /// returns them when it cannot reach the server.
    package func responds(to request: HTTPRequest, within timeout: Duration) async -> Bool {
        var request = request
        request.timeouts.total = timeout
        guard let reply = try? await send(request) else { return false }
        return reply.status < 500
    }
}

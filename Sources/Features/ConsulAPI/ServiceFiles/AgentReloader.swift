import HTTPServer
import Synchronization

/// Passes `PUT /v1/agent/reload`, which `consul reload` sends, to the part that reads the service definition files.
final class AgentReloader: Sendable {
    /// Reloads the files, and returns the errors.
    typealias Handler = @Sendable () async -> [String]

    private let handler = Mutex<Handler?>(nil)

    func setHandler(_ new: Handler?) { handler.withLock { $0 = new } }

    func reload(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard let error = await handler.withLock({ $0 })?().first else { return HTTPResponse(status: .ok) }
        // An error names local paths and may quote a file.
        throw APIError(
            .internalServerError, "Failed reloading", detail: request.isLocalRequest ? error : "see the server's log")
    }
}

import Basics
import HTTPClient
package import JSON
import NIOHTTP1
import RegistryClient
package import Settings

extension APIClient {
    /// Returns the responses of `GET /api/v1/services/{name}/clients`: one for a gossip cluster, and with an external
    /// store, one for each server that responds. Throws if none does.
    ///
    /// - Parameter deadline: A shorter timeout for each request.
    package func clientReports(of service: String, deadline: Duration? = nil) async throws(UserError)
        -> (reports: [JSONValue], failures: [(node: String, reason: String)])
    {
        let name: String = String(
            decoding: PercentText.encode(service.utf8, where: PercentText.isUnreserved), as: UTF8.self)
        let servers: [ServerClient] = changingClients { $0.deadline = min($0.deadline, deadline ?? $0.deadline) }.http
            .clients
        var reports: [JSONValue] = []
        var errors: [(server: ServerURL, error: UserError)] = []
        for server in servers {
            do throws(UserError) {
                let api = APIClient(http: ServerPool(server))
                let reply: HTTPReply = try await api.http.send(.GET, "/api/v1/services/\(name)/clients")
                guard reply.status != 404 else {
                    throw UserError(
                        .refused, what: "\(server.server)", why: "does not record the clients of services",
                        remedy: "upgrade it, or use a build with the Traffic trait")
                }
                guard reply.status != 501 else {
                    throw UserError(
                        .refused, what: "\(server.server)", why: "runs with --traffic-stats off",
                        remedy: "restart it without that setting, or use another server")
                }
                let report: JSONValue = try api.document(reply)
                if report.text("scope") == "cluster" { return ([report], []) }
                reports.append(report)
            } catch {
                errors.append((server.server, error))
            }
        }
        if reports.isEmpty, let first = errors.first { throw first.error }
        return (reports, errors.map { ("\($0.server)", $0.error.why) })
    }
}

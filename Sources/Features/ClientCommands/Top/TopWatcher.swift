import CommandSupport
import HTTPClient
import NIOHTTP1
import RegistryClient
import Settings
import Synchronization

/// Updates the model of `regdns top` by polling the server's status and following its event stream.
final class TopWatcher: Sendable {
    private let api: APIClient
    private let state = Mutex(TopModel())

    /// The number of changes from before startup to show.
    private static let backlog: Int64 = 50

    init(_ api: APIClient) { self.api = api }

    var model: TopModel { state.withLock { $0 } }

    /// Fails over to a server whose registry is loaded. The status routes cannot do that: they respond while it loads.
    func selectServer() async throws(UserError) {
        // The cheapest registry request: it is enough that the response is not a 503.
        if api.http.clients.count > 1 { _ = try await api.http.send(.GET, "/api/v1/definitions/regdns") }
    }

    /// Polls status, members and sources once. Data that the token may not read is left empty.
    func refresh() async throws(UserError) {
        let server = PinnedServer(api, connections: 0)
        let status = try await optional(server, "/api/v1/status")
        let members = try await optional(server, "/api/v1/cluster/members")?.member("members")?.arrayValue
        let sources = try await optional(server, "/api/v1/sources")?.member("sources")?.arrayValue
        state.withLock { state in
            state.status = status
            state.members = members ?? []
            state.sources = sources ?? []
            state.connectionError = nil
        }
    }

    /// Returns the document at `path`, or nil if the server refuses the request.
    private func optional(_ server: PinnedServer, _ path: String) async throws(UserError) -> JSONValue? {
        do throws(UserError) {
            return try await server.document(path)
        } catch {
            if error.status == .refused { return nil }
            throw error
        }
    }

    /// Polls once per second until the task is cancelled.
    func pollContinuously() async {
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            do throws(UserError) {
                try await refresh()
            } catch {
                if !Task.isCancelled { state.withLock { $0.connectionError = "\(error.summary); retrying" } }
            }
        }
    }

    // MARK: Services

    /// Reloads the list of instances.
    func list() async throws {
        do {
            try await list(fields: "service_name,status,health")
        } catch let error as UserError where error.status == .refused {
            // Older servers reject the `health` field.
            try await list(fields: "service_name,status")
        }
    }

    private func list(fields: String) async throws {
        var instances: [(service: String, id: String, isUp: Bool)] = []
        var health: [String: ServiceHealth] = [:]
        let path = "/api/v1/instances?status=ALL&fields=\(fields)"
        try await PinnedServer(api, connections: 0).objects(path, .within(1)) { record in
            guard let instance = ServiceInstance(record) else { return }
            instances.append((instance.service, instance.id, instance.isUp))
            health[instance.id] = instance.health
        }
        state.withLock { [instances, health] in $0.list(instances, health: health) }
    }

    /// Follows the event stream until the task is cancelled, and reloads the instance list after a disconnect.
    func follow() async {
        // Replaying changes from before the listing is safe: they arrive in order and converge on the listed state.
        let start = model.status?.member("revision")?.int64Value ?? 0
        var backlog = Self.backlog
        var revision = max(0, start - backlog)
        while !Task.isCancelled {
            do {
                try await PinnedServer(api, connections: 0).events(after: revision) { event in
                    if let id = event.id.flatMap({ Int64($0) }) { revision = id }
                    // The server no longer has the requested revision.
                    if event.name == "compacted" { throw RevisionCompacted() }
                    backlog = 0
                    guard let instance = try? JSONValue.parse(Array(event.data.utf8)).member("instance") else { return }
                    state.withLock { $0.apply(event.name, instance) }
                }
            } catch is RevisionCompacted {
                // A recently started server has a shorter history, so retry with a smaller backlog.
                backlog = backlog > 10 ? backlog / 2 : backlog - 1
                if backlog > 0 {
                    revision = start - backlog
                } else {
                    try? await list()
                }
                continue
            } catch {
                // The status poll reports the failure.
            }
            guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
            let server = api.http.server.address
            try? await selectServer()
            if api.http.server.address != server {
                // Revisions are local to each server.
                try? await refresh()
                (revision, backlog) = (model.status?.member("revision")?.int64Value ?? 0, 0)
            }
            try? await list()
        }
    }

    /// Waits until the backlog of changes has arrived, or for about 1.5 seconds if there is none.
    func waitForBacklog() async {
        let deadline = ContinuousClock.now + .milliseconds(1500)
        while ContinuousClock.now < deadline, model.changes.isEmpty {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
        }
        // The rest of the backlog follows the first event closely.
        try? await Task.sleep(for: .milliseconds(100))
    }

    private struct RevisionCompacted: Error {}
}

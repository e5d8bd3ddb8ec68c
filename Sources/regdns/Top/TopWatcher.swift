import HTTPClient
import JSON
import NIOHTTP1
import RegistryClient
import RegistryStore
import Synchronization

/// Keeps what `top` shows up to date: the server is asked how it is, and tells what changes by itself.
final class TopWatcher: Sendable {
    private let api: APIClient
    private let state = Mutex(TopModel())

    /// Changes before the start that are shown.
    private static let backlog: Int64 = 50

    init(_ api: APIClient) { self.api = api }

    var model: TopModel { state.withLock { $0 } }

    /// Fails over to a server whose registry is loaded. The status routes cannot do that: they respond while it loads.
    func selectServer() async throws(UserError) {
        // The cheapest registry request: it is enough that the response is not a 503.
        if api.http.clients.count > 1 { _ = try await api.http.send(.GET, "/api/v1/definitions/regdns") }
    }

    /// Asks once how the server is. What only operators are told stays empty for others.
    func ask() async throws(UserError) {
        let server = KeptServer(api, connections: 0)
        let status = try await optional(server, "/api/v1/status")
        let members = try await optional(server, "/api/v1/cluster/members")?.member("members")?.arrayValue
        let sources = try await optional(server, "/api/v1/sources")?.member("sources")?.arrayValue
        state.withLock { state in
            state.status = status
            state.members = members ?? []
            state.sources = sources ?? []
            state.trouble = nil
        }
    }

    /// Nil when the server refuses to say it.
    private func optional(_ server: KeptServer, _ path: String) async throws(UserError) -> JSONValue? {
        do throws(UserError) {
            return try await server.document(path)
        } catch {
            if error.status == .refused { return nil }
            throw error
        }
    }

    /// Asks once a second, until it is cancelled.
    func keepAsking() async {
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            do throws(UserError) {
                try await ask()
            } catch {
                if !Task.isCancelled { state.withLock { $0.trouble = "\(error.place); retrying" } }
            }
        }
    }

    // MARK: Services

    /// Reads which instances there are.
    func list() async throws {
        var instances: [(service: String, id: String, isUp: Bool)] = []
        let path = "/api/v1/instances?status=ALL&fields=service_name,status"
        try await KeptServer(api, connections: 0).objects(path, .within(1)) { record in
            guard let service = record.member("service_name")?.stringValue, let id = record.member("id")?.stringValue
            else { return }
            instances.append((service, id, TopModel.isUp(record.member("status")?.stringValue ?? "")))
        }
        let all = instances
        state.withLock { $0.list(all) }
    }

    /// Follows what changes, until it is cancelled. After a break the list is read anew.
    ///
    /// - Parameter isNew: told once that it has heard what there was.
    func follow() async {
        // What was before the list is heard once more, in the same order, and ends as the list has it.
        let start = model.status?.member("revision")?.int64Value ?? 0
        var backlog = Self.backlog
        var revision = max(0, start - backlog)
        while !Task.isCancelled {
            do {
                try await KeptServer(api, connections: 0).events(after: revision) { event in
                    if let id = event.id.flatMap({ Int64($0) }) { revision = id }
                    // Changes were missed.
                    if event.name == "compacted" { throw Missed() }
                    backlog = 0
                    guard let instance = try? JSONValue.parse(Array(event.data.utf8)).member("instance") else { return }
                    state.withLock { $0.take(event.name, instance) }
                }
            } catch is Missed {
                // A server that has just started has fewer changes to tell.
                backlog = backlog > 10 ? backlog / 2 : backlog - 1
                if backlog > 0 {
                    revision = start - backlog
                } else {
                    try? await list()
                }
                continue
            } catch {
                // Whoever asks how the server is says why.
            }
            guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
            let server = api.http.server.address
            try? await selectServer()
            if api.http.server.address != server {
                // Revisions are local to each server.
                try? await ask()
                (revision, backlog) = (model.status?.member("revision")?.int64Value ?? 0, 0)
            }
            try? await list()
        }
    }

    /// Returns when the last changes have been heard, or a moment later when there are none.
    func hearBacklog() async {
        let end = ContinuousClock.now + .milliseconds(1500)
        while ContinuousClock.now < end, model.changes.isEmpty {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
        }
        // They come together.
        try? await Task.sleep(for: .milliseconds(100))
    }

    private struct Missed: Error {}
}

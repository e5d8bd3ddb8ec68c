import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import RegistryClient
import Settings

/// Calls the route of `ApplyAPI` on one server.
struct ApplyClient: Sendable {
    /// Keeps a request small enough for a server with little memory. A larger entry is sent alone.
    private static let batchBytes: Int = 256 << 10

    var server: PinnedServer
    let manager: String?
    let takesOver: Bool

    /// Returns the instances and policies that the manager has, as deletions.
    func managedItems() async throws -> [ApplyItem] {
        guard let name = manager.map(JSONValue.string) else { return [] }
        var items: [ApplyItem] = []
        try await server.objects("/api/v1/instances?status=ALL&fields=service_name,managed_by", .within(1)) { json in
            guard json.member("managed_by") == name else { return }
            let endpoint: String = json.member("endpoint")?.text("value") ?? ""
            items.append(ApplyItem(service: json.text("service_name"), instance: (json.text("id"), endpoint)))
        }
        try await server.objects("/api/v1/policies", .within(1)) { json in
            if json.member("managed_by") == name { items.append(ApplyItem(service: json.text("service"))) }
        }
        return items
    }

    /// Sends the items in order, and passes each with its result to `handle`. It sends one request even without items.
    func send(_ items: [ApplyItem], isDryRun: Bool, _ handle: (ApplyItem) -> Void) async throws(UserError) {
        var (batch, bytes): ([ApplyItem], Int) = ([], 0)
        for item in items {
            if batch.count == ApplyAPI.batchLimit || !batch.isEmpty && bytes + item.text.count > Self.batchBytes {
                try await send(batch: batch, isDryRun: isDryRun).forEach(handle)
                (batch, bytes) = ([], 0)
            }
            batch.append(item)
            bytes += item.text.count
        }
        try await send(batch: batch, isDryRun: isDryRun).forEach(handle)
    }

    private func send(batch: [ApplyItem], isDryRun: Bool) async throws(UserError) -> [ApplyItem] {
        // In the order of the results.
        let lists: [[ApplyItem]] = [true, false].flatMap { isListed in
            [true, false].map { isInstance in
                batch.filter { ($0.entry != nil) == isListed && ($0.instance != nil) == isInstance }
            }
        }
        let starts: [String] = [
            #"{"instances":["#, #"],"policies":["#, #"],"prune":{"instances":["#, #"],"policies":["#,
        ]
        var body: [UInt8] = []
        for (start, list) in zip(starts, lists) {
            body += Array(start.utf8) + list.map(\.text).joined(separator: ",".utf8)
        }
        let path: String =
            ApplyAPI.path + "?dry_run=\(isDryRun)&take_over=\(takesOver)"
            + (manager.map { "&managed_by=" + PercentEncoding.part($0) } ?? "")
        let reply: HTTPReply = try await server.send(.POST, path, type: "application/json", body: body + "]}}".utf8)
        guard reply.status != 404 else {
            throw UserError(
                .refused, what: "server \(server.api.http.server.address)",
                why: "runs an earlier release, which does not support apply", remedy: "use an upgraded node")
        }
        try server.accept(reply)
        let results: [ApplyResult] = try server.api.document(reply).elements("results").compactMap(ApplyResult.init)
        guard results.count == batch.count else {
            throw server.api.unexpected(reply, "does not have a result for each entry")
        }
        var items: [ApplyItem] = Array(lists.joined())
        for index in items.indices { items[index].result = results[index] }
        return items
    }
}

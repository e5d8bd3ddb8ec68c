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

    /// How long deletions wait for the first results of the checks of new instances.
    private static let checkTimeout: Duration = .seconds(30)

    var server: PinnedServer
    let manager: String?
    let takesOver: Bool
    /// What the namespace had free during the dry runs so far, and what they need of it.
    private(set) var room: (free: ApplyRoom, needed: ApplyRoom) = (ApplyRoom(), ApplyRoom())
    /// Why the server's results may be outdated, according to its latest response.
    private(set) var warning: String?

    init(server: PinnedServer, manager: String?, takesOver: Bool = false) {
        (self.server, self.manager, self.takesOver) = (server, manager, takesOver)
    }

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

    /// Waits for the first results of the checks in each service that is about to lose instances.
    ///
    /// - Parameter listed: The entries of the files. An interrupted run may have created those that are unchanged.
    /// - Returns: The services in which no replacement is healthy.
    func awaitReplacements(among listed: [ApplyItem], of deletions: [ApplyItem]) async throws -> [String] {
        let deadline: ContinuousClock.Instant = .now + Self.checkTimeout
        let instances = Dictionary(grouping: listed.filter { $0.instance != nil }, by: \.service)
        var unhealthy: [String] = []
        for service in Set(deletions.filter { $0.instance != nil }.map(\.service)).sorted() {
            guard let remaining = instances[service] else { continue }
            let healthy: Set<String> = try await healthyIDs(among: remaining, of: service, before: deadline)
            let created: [ApplyItem] = remaining.filter { $0.result.action == .create }
            if healthy.isDisjoint(with: (created.isEmpty ? remaining : created).compactMap(\.instance?.id)) {
                unhealthy.append(service)
            }
        }
        return unhealthy
    }

    private func healthyIDs(among items: [ApplyItem], of service: String, before deadline: ContinuousClock.Instant)
        async throws -> Set<String>
    {
        let ids: Set<String> = Set(items.compactMap(\.instance?.id))
        let path: String =
            "/api/v1/instances?status=ALL&fields=status,health&service_name=\(PercentEncoding.part(service))"
        while true {
            var (healthy, pendingTypes, isServed): (Set<String>, Set<String>, Bool) = ([], [], false)
            try await server.objects(path, .within(1)) { json in
                let isUp: Bool = json.text("status") == "UP"
                isServed = isServed || isUp
                guard ids.contains(json.text("id")) else { return }
                if isUp { healthy.insert(json.text("id")) }
                let checks: [JSONValue] = json.member("health")?.elements("checks") ?? []
                pendingTypes.formUnion(checks.filter { $0.member("pending") == true }.map { $0.text("type") })
            }
            // The client of a TTL check may never report, so only an outage is worth waiting for it.
            if !isServed || !healthy.isEmpty { pendingTypes.remove("ttl") }
            guard !pendingTypes.isEmpty, ContinuousClock.now < deadline else { return healthy }
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    /// Returns why the policies of these services cannot work, as far as the server reports it.
    func policyWarnings(of services: Set<String>) async -> [String] {
        guard !services.isEmpty else { return [] }
        var warnings: [String] = []
        try? await server.objects("/api/v1/policies?explain=true", .within(1)) { json in
            guard services.contains(json.text("service")) else { return }
            warnings += json.strings("warnings").map { "policy \(json.text("service")): \($0)" }
        }
        return warnings
    }

    /// Sends the items in order, and passes each with its result to `handle`. It sends one request even without items.
    mutating func send(_ items: [ApplyItem], isDryRun: Bool, _ handle: (ApplyItem) -> Void) async throws(UserError) {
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

    private mutating func send(batch: [ApplyItem], isDryRun: Bool) async throws(UserError) -> [ApplyItem] {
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
        let document: JSONValue = try server.api.document(reply)
        let results: [ApplyResult] = document.elements("results").compactMap(ApplyResult.init)
        room.free.amounts.merge(ApplyRoom(document.member("room")).amounts) { $1 }
        room.needed = room.needed + ApplyRoom(document.member("needed_room"))
        warning = document.member("warning")?.stringValue
        guard results.count == batch.count else {
            throw server.api.unexpected(reply, "does not have a result for each entry")
        }
        var items: [ApplyItem] = Array(lists.joined())
        for index in items.indices { items[index].result = results[index] }
        return items
    }
}

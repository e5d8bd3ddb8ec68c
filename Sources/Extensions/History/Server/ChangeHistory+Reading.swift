import Basics
import FeatureAPI
package import HTTPServer
import JSON
package import RegistryStore
import SQLite

/// Only the node that made a change knows its author. The others record a copy without one, and show it whenever that
/// node does not respond or has lost its history.
extension ChangeHistory {
    static let topic: String = "history"
    private static let failure: String = "Failed to read the history"

    /// Returns a page of the cluster's history.
    ///
    /// - Parameter asksPeers: If false, other nodes' changes have no authors.
    package func page(_ query: HistoryQuery, asksPeers: Bool = true) async throws(APIError) -> EntryPage {
        let store: HistoryStore = try requireStore()
        var page = EntryPage()
        var covered: Set<UInt64> = []
        if asksPeers {
            let unavailable = await peers.send(JSONValue.object([("page", query.json)]).serialized()) { response in
                guard let json = try? JSONValue.parse(response), json.member("entries") != nil else { return false }
                page.merge(EntryPage(json), limit: query.limit, maxBytes: store.limits.pageBytes)
                covered.formUnion(json.strings("origins").compactMap { UInt64($0, radix: 16) })
                return true
            }
            page.unavailable += unavailable
        }
        var own: HistoryQuery = query
        own.since = max(query.since, page.next ?? .min)
        page.merge(
            await read(own, from: store, covered: covered).page, limit: query.limit, maxBytes: store.limits.pageBytes)
        return page
    }

    /// Like `page`, but continues a scan that ended early, until the page is full or `timeLimit` has passed. The node
    /// records changes between the scans.
    package func filledPage(
        _ query: HistoryQuery, within timeLimit: Duration, asksPeers: Bool = true
    ) async throws(APIError) -> EntryPage {
        let deadline: Int64 = clock.monotonicMilliseconds() + Int64(timeLimit / .milliseconds(1))
        let maxBytes: Int = try requireStore().limits.pageBytes
        var all: EntryPage = try await page(query, asksPeers: asksPeers)
        var rest: HistoryQuery = query
        while let next = all.next, next < rest.before, all.entries.count < query.limit,
            all.entries.reduce(0, { $0 + $1.byteCount }) < maxBytes, clock.monotonicMilliseconds() < deadline,
            !Task.isCancelled
        {
            rest.before = next
            rest.limit = query.limit - all.entries.count
            let older: EntryPage = try await page(rest, asksPeers: asksPeers)
            // If a node has just failed, `next` lets the caller try again from here.
            guard Set(older.unavailable.map(\.node)).isSubset(of: all.unavailable.map(\.node)) else { break }
            all.append(older)
        }
        return all
    }

    private func read(_ query: HistoryQuery, from store: HistoryStore, covered: Set<UInt64>?) async
        -> (page: EntryPage, origins: [UInt64])
    {
        var query: HistoryQuery = query
        let (oldest, node): (HistoryID, String) = (store.oldestID, registry.node)
        query.since = max(query.since, oldest)
        var result: (page: EntryPage, origins: [UInt64]) = (EntryPage(), [])
        do {
            result = try await store.read { [query, clock] file throws(SQLiteError) in
                let origins: [UInt64] = try file.origins()
                var reader = PageReader(file, query, limits: store.limits, clock: clock)
                var page = try reader.page(node: node, covered: covered?.union(origins))
                page.gaps = try file.gaps(in: query.tenant)
                return (page, origins)
            }
        } catch {
            result.page.unavailable = [(node, error.reason)]
        }
        result.page.gaps = (result.page.gaps + store.unsavedGaps)
            .filter { $0.until >= query.since.unixMilliseconds && $0.since <= query.before.unixMilliseconds }
            .map {
                HistoryGap(
                    since: max($0.since, oldest.unixMilliseconds), until: $0.until, reason: $0.reason, node: node)
            }
        return result
    }

    /// Returns an entry of this node or of a peer, once its changes have reached this node.
    package func entry(_ id: HistoryID, in tenant: Namespace) async throws(APIError) -> StoredEntry {
        let store: HistoryStore = try requireStore()
        var unavailable: [(node: String, reason: String)] = []
        var entry = StoredEntry()
        do {
            entry = try await read(id, in: tenant, from: store, maxBytes: .max)
        } catch {
            unavailable = [(registry.node, error.reason)]
        }
        if !entry.isFound {
            let request: JSONValue = [
                "entry": .string("\(id)"), "namespace": .string(tenant.tenant),
                "max_bytes": .integer(store.limits.undoBytes),
            ]
            unavailable += await peers.send(request.serialized()) { response in
                guard let theirs = StoredEntry(bytes: response) else { return false }
                if theirs.isFound { entry = theirs }
                return true
            }
            try await waitForArrival(of: entry, id)
        }
        guard entry.isFound else {
            let nodes: [String] = unavailable.prefix(5).map { "\($0.node) (\($0.reason))" }
            let unless: String = nodes.isEmpty ? "" : ", unless it is on " + nodes.joined(separator: " or ")
            throw APIError(.notFound, "History entry not found", detail: "the history has no such entry" + unless)
        }
        guard entry.condition != .tooLarge else {
            throw APIError(.conflict, Self.failure, detail: "the entry is too large to undo; restore a backup instead")
        }
        return entry
    }

    private func read(_ id: HistoryID, in tenant: Namespace, from store: HistoryStore, maxBytes: Int)
        async throws(HistoryStore.Unreadable) -> StoredEntry
    {
        try await store.read { file throws(SQLiteError) in
            try file.entry(id, in: tenant, maxBytes: min(maxBytes, store.limits.undoBytes))
        }
    }

    /// Otherwise an undo would find nothing to revert, and the change would arrive afterwards.
    private func waitForArrival(of entry: StoredEntry, _ id: HistoryID) async throws(APIError) {
        // The registry eventually forgets the processes that have ended.
        guard clock.unixMilliseconds() - id.unixMilliseconds < 3_600_000 else { return }
        var dots: [Dot] = entry.encoded.compactMap { $0.record?.dot }
        for _ in 0..<100 {
            dots.removeAll(where: registry.hasReceived)
            if dots.isEmpty { return }
            try? await Task.sleep(for: .milliseconds(50))
        }
        throw APIError(
            .serviceUnavailable, Self.failure, detail: "the change has not reached this node yet", retryAfterSeconds: 1)
    }

    func requireStore() throws(APIError) -> HistoryStore {
        if let store { return store }
        throw APIError(.notImplemented, "The history is off", detail: "this server runs with --history-size off")
    }

    // MARK: Peers

    /// Responds to a peer. The response is empty if the request fails.
    func respond(to request: [UInt8]) async -> [UInt8] {
        guard let store, let json = try? JSONValue.parse(request, maxValues: 100) else { return [] }
        if let query = json.member("page").flatMap({ HistoryQuery($0) }) {
            let (page, origins) = await read(query, from: store, covered: nil)
            let texts: [String] = origins.map { String($0, radix: 16) }
            return JSONValue.object(page.fields + [("origins", .texts(texts))]).serialized()
        }
        guard let id = HistoryID(json.text("entry")), let maxBytes = json.member("max_bytes")?.int64Value else {
            return []
        }
        let tenant = Namespace(json.text("namespace"))
        return (try? await read(id, in: tenant, from: store, maxBytes: Int(maxBytes)))?.bytes ?? []
    }
}

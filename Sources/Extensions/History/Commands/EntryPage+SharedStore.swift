import JSON

extension EntryPage {
    /// How much the times differ at most at which two nodes of an external store record the same change.
    private static let maxDelayMilliseconds: Int64 = 60_000

    /// A change on the merged page, or all those that a large entry does not list.
    private struct Original {
        let time: Int64
        let server: Int
        var count: Int = 1
        /// How many of them have been found on each other server.
        var copies: [Int: Int] = [:]
    }

    /// Merges the pages of nodes that share an external store. All record each change, but only one knows its author.
    init(ofSharedStore pages: [EntryPage], limit: Int) {
        var pages: [EntryPage] = pages
        var originals: [[String]: [Original]] = [:]
        var copies: Set<HistoryID> = []
        var seen: Set<HistoryID> = []
        let all: [(server: Int, entry: HistoryEntry)] = pages.enumerated().flatMap { server, page in
            page.entries.filter { seen.insert($0.id).inserted }.map { (server, $0) }
        }
        for (server, entry) in all.sorted(by: { ($0.entry.rank, $1.entry.id) < ($1.entry.rank, $0.entry.id) }) {
            let time: Int64 = entry.id.unixMilliseconds
            func claim(_ signature: [String]) -> Bool {
                let candidates = (originals[signature] ?? []).enumerated().filter {
                    $1.server != server && $1.copies[server, default: 0] < $1.count
                        && abs($1.time - time) <= Self.maxDelayMilliseconds
                }
                guard let nearest = candidates.min(by: { abs($0.1.time - time) < abs($1.1.time - time) }) else {
                    return false
                }
                originals[signature]?[nearest.offset].copies[server, default: 0] += 1
                return true
            }
            let signatures: [[String]] = entry.changes.map(Self.signature)
            let new: [[String]] = signatures.filter {
                entry.hasAuthor || !claim($0) && !claim(Array($0.prefix(2))) && !(entry.rank == 2 && claim([]))
            }
            if new.isEmpty { copies.insert(entry.id) }
            for signature in new { originals[signature, default: []].append(Original(time: time, server: server)) }
            if entry.changeCount > HistoryEntry.maxChanges, let last = new.last {
                // A command with a note, such as an import, can change any service.
                let shared: [String] = entry.hasAuthor && !entry.json.text("note").isEmpty ? [] : Array(last.prefix(2))
                originals[shared, default: []].append(
                    Original(time: time, server: server, count: entry.changeCount - signatures.count))
            }
        }
        self.init()
        for index in pages.indices {
            pages[index].entries.removeAll { copies.contains($0.id) }
            merge(pages[index], limit: limit)
        }
    }

    /// Returns whether reading further in `pages` could not change this merged page. Copies can fill a server's page,
    /// and their originals can be beyond the end of another's.
    func isSettled(among pages: [EntryPage], limit: Int) -> Bool {
        guard let end = pages.compactMap(\.next).max()?.unixMilliseconds else { return true }
        return entries.count == limit
            && !entries.contains { $0.rank == 2 && $0.id.unixMilliseconds - end <= Self.maxDelayMilliseconds }
    }

    /// What all nodes agree on. They may differ in what they know about a lease, and thus about an expiry. A node of
    /// Redis may first see an instance after its next change.
    private static func signature(of change: JSONValue) -> [String] {
        let state: [(String, JSONValue)] =
            change.member("before") == nil ? [] : change.member("after")?.objectValue?.filter { $0.0 != "lease" } ?? []
        return ["action", "service_name", "kind", "name"].map(change.text)
            + [String(decoding: JSONValue.object(state).serialized(), as: UTF8.self)]
    }
}

extension HistoryEntry {
    /// Lower for an entry that says more about its cause.
    fileprivate var rank: Int { hasAuthor ? 0 : json.text("cause") == "remote" ? 2 : 1 }
}

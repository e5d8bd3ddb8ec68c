import JSON

extension EntryPage {
    /// How much the times differ at most at which two nodes of an external store record the same change.
    private static let maxDelayMilliseconds: Int64 = 60_000

    /// A change on the merged page, and the servers whose record of it has been found.
    private struct Original {
        let time: Int64
        var servers: Set<Int>
        /// Whether it stands for any number of changes that a large entry does not list.
        var isUnlisted: Bool = false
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
                    !$1.servers.contains(server) && abs($1.time - time) <= Self.maxDelayMilliseconds
                }
                guard let nearest = candidates.min(by: { abs($0.1.time - time) < abs($1.1.time - time) }) else {
                    return false
                }
                if !nearest.element.isUnlisted { originals[signature]?[nearest.offset].servers.insert(server) }
                return true
            }
            let signatures: [[String]] = entry.changes.map(Self.signature)
            let new: [[String]] = signatures.filter { entry.hasAuthor || !claim($0) && !claim(Array($0.prefix(2))) }
            if new.isEmpty { copies.insert(entry.id) }
            for signature in new { originals[signature, default: []].append(Original(time: time, servers: [server])) }
            if entry.changeCount > HistoryEntry.maxChanges, let last = new.last {
                originals[Array(last.prefix(2)), default: []].append(
                    Original(time: time, servers: [server], isUnlisted: true))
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

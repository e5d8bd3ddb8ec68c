import JSON
import RegistryStore

/// One page of the dynamic records that match a search, ordered by namespace and name.
struct RecordList: Sendable {
    struct Row: Sendable {
        let entry: Entry
        let record: DynamicRecord
    }

    /// Entries searched between two suspensions.
    private static let batchSize = 1_024
    private static let searchedFields = ["name", "type", "data", "key_name"]

    let rows: [Row]
    let part: ListPage
    /// The number of records without the search.
    let total: Int

    /// - Parameter namespaces: Namespaces of the kind `records`.
    init(_ registry: Registry, _ namespaces: [Namespace], search: String, page: Int) async {
        let all = namespaces.flatMap { registry.range(namespace: $0, lower: [], upper: nil).entries }
        var matching = all
        if !search.isEmpty {
            let needle = search.utf8.map(ListFilter.lower)
            matching = []
            for (index, entry) in all.enumerated() {
                if index % Self.batchSize == 0 { await Task.yield() }
                if Self.matches(entry, needle) { matching.append(entry) }
            }
        }
        total = all.count
        part = ListPage(matching.count, page: page)
        // A value written directly to an external store may be invalid.
        rows = matching[part.range].compactMap { entry in DynamicRecord(entry).map { Row(entry: entry, record: $0) } }
    }

    /// Searches the stored fields, which is several times faster than validating each record.
    private static func matches(_ entry: Entry, _ needle: [UInt8]) -> Bool {
        guard let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }) else { return false }
        return searchedFields.contains { ListFilter.contains(json.text($0), needle) }
    }
}

import RegistryStore

/// One page of the keys that start with a prefix. Keys with a slash after the prefix are grouped into directories.
///
/// The contents of large directories are skipped, so the cost depends on the number of rows and not of keys.
struct KeyList: Sendable {
    enum Row: Sendable {
        case key(TenantKeys.Item)
        /// The path ends with a slash.
        case directory(path: [UInt8])
    }

    static let slash = UInt8(ascii: "/")
    /// Keys read at a time, which limits how long the store is locked.
    private static let batchSize = 128

    let rows: [Row]
    let part: ListPage

    init(_ keys: TenantKeys, prefix: [UInt8], page: Int) async {
        var rows: [Row] = []
        var count = 0
        func add(_ row: Row) {
            // Each page up to the requested one replaces the previous page, so a number that is too high gets the last.
            if count / ListPage.rows < page {
                if count % ListPage.rows == 0 { rows.removeAll(keepingCapacity: true) }
                rows.append(row)
            }
            count += 1
        }
        let all = KeyRange(prefix: prefix)
        var next: [UInt8]? = all.lower
        while let lower = next {
            let items = keys.items(KeyRange(lower: lower, upper: all.upper), limit: Self.batchSize)
            guard let last = items.last else { break }
            var directory: [UInt8]?
            for item in items {
                let key = item.entry.key
                if let directory, key.starts(with: directory) { continue }
                // A leading slash is part of the first name, so that the top level lists `/skydns/` and not `/`.
                let end = key.dropFirst(max(prefix.count, 1)).firstIndex(of: Self.slash)
                directory = end.map { Array(key[...$0]) }
                if let directory { add(.directory(path: directory)) } else { add(.key(item)) }
            }
            if let directory { next = KeyRange(prefix: directory).upper } else { next = last.entry.key + [0] }
            await Task.yield()
        }
        self.rows = rows
        part = ListPage(count, page: page)
    }
}

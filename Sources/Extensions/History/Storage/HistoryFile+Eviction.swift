import Files
import RegistryStore
import SQLite

/// Keeps the history within its age and its size.
extension HistoryFile {
    /// How many shares of its tenant's space the lane of deletes gets. The other lanes get one each.
    private static let deleteShares: Int = 4
    /// The size that the file may reach even on a disk that is almost full.
    private static let minBytes: Int = 128 << 10

    /// The size of the pages in use.
    func usedBytes() throws(SQLiteError) -> Int { try bytes(of: "page_count") - bytes(of: "freelist_count") }

    private func bytes(of pragma: String) throws(SQLiteError) -> Int {
        Int(try numbers("PRAGMA \(pragma)").first ?? 0) * Self.pageBytes
    }

    /// Returns the size that the database may have now. It does not grow beyond a quarter of the disk's free space,
    /// which the registry needs more.
    func currentLimit() throws(SQLiteError) -> Int {
        guard let free = path.flatMap(FileOperations.availableBytes) else { return maxBytes }
        return min(maxBytes, max(try bytes(of: "page_count"), free / 4, Self.minBytes))
    }

    /// Returns the size of the largest entry of a command that `shrink` would leave whole.
    func room(for tenant: Namespace) throws(SQLiteError) -> Int {
        var tenants: [Namespace: [Int64: Int]] = try usage()
        var lanes: [Int64: Int] = tenants.removeValue(forKey: tenant) ?? [:]
        lanes[HistoryRecord.Lane.deletes.rawValue] = nil
        // The rest is for the tables themselves, partly filled pages, and the room that `shrink` leaves.
        let limit: Int = max(0, try currentLimit() - 16 * Self.pageBytes) / 6 * 5
        let share: Int = FairShares.divide(limit, among: [limit] + tenants.values.map { $0.values.reduce(0, +) })[0]
        // Dividing among four copies of the lane gives it its four shares.
        let demands: [Int] = Array(repeating: share, count: Self.deleteShares) + lanes.values
        return FairShares.divide(share, among: demands).prefix(Self.deleteShares).reduce(0, +)
    }

    /// Returns the first of the chunks whose records are all older than `id`.
    func chunks(before id: HistoryID) throws(SQLiteError) -> [Int64] {
        try numbers("SELECT id FROM chunks WHERE own IN (0, 1) AND last < ? LIMIT 1000", [.number(id.number)])
    }

    /// Evicts the oldest chunks of the largest lanes of the largest tenants. Returns the number of their records.
    func shrink(to limit: Int) throws(SQLiteError) -> Int {
        let used: Int = try usedBytes()
        var count: Int = 0
        if used > limit {
            // Leave some room, so that not every write has to divide the space again.
            let fraction: Double = Double(limit - min(limit / 16, 1 << 20)) / Double(used)
            let tenants: [(key: Namespace, value: [Int64: Int])] = Array(try usage())
            let sizes: [Int] = tenants.map { $0.value.values.reduce(0, +) }
            let shares: [Int] = FairShares.divide(Int(Double(sizes.reduce(0, +)) * fraction), among: sizes)
            for (index, tenant) in tenants.enumerated() where shares[index] < sizes[index] {
                count += try shrink(tenant.key, lanes: tenant.value, to: shares[index])
            }
        }
        let excessPages: Int = (try bytes(of: "page_count") - limit) / Self.pageBytes
        if excessPages > 0 { try database.execute("PRAGMA incremental_vacuum(\(excessPages))") }
        return count
    }

    private func usage() throws(SQLiteError) -> [Namespace: [Int64: Int]] {
        var tenants: [Namespace: [Int64: Int]] = [:]
        try run("SELECT tenant, lane, size FROM usage WHERE size BETWEEN 1 AND \(1 << 42)") { row in
            tenants[Namespace(text: row.text(0)), default: [:]][row.integer(1)] = Int(row.integer(2))
            return true
        }
        return tenants
    }

    private func shrink(_ tenant: Namespace, lanes: [Int64: Int], to limit: Int) throws(SQLiteError) -> Int {
        func load(_ lane: (key: Int64, value: Int)) -> Int {
            lane.key == HistoryRecord.Lane.deletes.rawValue ? lane.value / Self.deleteShares : lane.value
        }
        var lanes: [Int64: Int] = lanes
        var count: Int = 0
        while lanes.values.reduce(0, +) > limit, let largest = lanes.max(by: { load($0) < load($1) }) {
            let oldest: [Int64] = try numbers(
                "SELECT id FROM chunks WHERE tenant = ? AND lane = ? ORDER BY last LIMIT 1",
                [.text(tenant.text), .number(largest.key)])
            guard let chunk = oldest.first else { break }
            let removed: (bytes: Int, records: Int) = try remove(chunk)
            lanes[largest.key] = largest.value - removed.bytes
            count += removed.records
        }
        return count
    }

    @discardableResult
    func remove(_ chunk: Int64) throws(SQLiteError) -> (bytes: Int, records: Int) {
        var removed: (bytes: Int, records: Int) = (0, 0)
        try run("SELECT tenant, lane, own, last, segment, size, records FROM chunks WHERE id = ?", [.number(chunk)]) {
            row throws(SQLiteError) in
            let (tenant, records): (String, [RecordBytes]) = (row.text(0), RecordBytes.split(row.bytes(6)))
            let (lane, last): (Value, Value) = (.number(row.integer(1)), .number(row.integer(3)))
            try run(
                "DELETE FROM names WHERE segment = ? AND own = ? AND last = ? AND chunk = ? AND name = ?",
                [.number(row.integer(4)), .number(row.integer(2)), last, .number(chunk)],
                forEachName: Set(records.map(\.name)), of: Namespace(text: tenant))
            try run(
                "UPDATE usage SET size = size - ?, evicted = max(evicted, ?) WHERE tenant = ? AND lane = ?",
                [.number(row.integer(5)), last, .text(tenant), lane])
            try run("DELETE FROM usage WHERE tenant = ? AND lane = ? AND size <= 0", [.text(tenant), lane])
            removed = (Int(Int32(clamping: row.integer(5))), records.count)
            return false
        }
        try run("DELETE FROM chunks WHERE id = ?", [.number(chunk)])
        return removed
    }
}

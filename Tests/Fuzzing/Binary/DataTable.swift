import SQLite

@testable import Persistence

/// A table of the data file. A fuzz input holds its rows without their checksums, which mutations could not preserve.
struct DataTable {
    enum Column { case integer, text, blob }

    enum Value {
        case integer(Int64)
        case text(String?)
        case blob([UInt8]?)
    }

    let name: String
    /// All columns but the checksum, in the order in which they enter it.
    let columns: [(name: String, kind: Column)]

    static let all = [
        DataTable(
            name: "entries",
            columns: [("namespace", .text), ("key", .blob)]
                + integers("kind", "flags", "hlc", "origin", "sequence", "time", "lease", "length")
                + [("value", .blob), ("home", .text)] + integers("created", "modified", "puts")),
        DataTable(name: "facts", columns: [("name", .text), ("value", .text)]),
        DataTable(name: "history", columns: integers("revision", "after") + [("changes", .blob)]),
        DataTable(name: "leases", columns: integers("id", "length", "suspended") + [("home", .text)]),
        DataTable(name: "origins", columns: integers("origin", "head") + [("gaps", .text)] + integers("floor")),
        DataTable(name: "notes", columns: [("key", .blob), ("value", .blob)]),
        DataTable(name: "repeated_writes", columns: [("namespace", .text), ("key", .blob), ("hlc", .integer)]),
        DataTable(name: "lease_tenants", columns: [("id", .integer), ("tenant", .text)]),
        DataTable(name: "amendments", columns: integers("origin", "sequence", "base_origin", "base_sequence")),
    ]

    private static func integers(_ names: String...) -> [(name: String, kind: Column)] { names.map { ($0, .integer) } }

    private var columnList: String { columns.map(\.name).joined(separator: ",") }

    /// Encodes each row of this table for ``insertRow(from:isIntact:into:)``.
    func rows(in database: SQLiteDatabase) throws -> [[UInt8]] {
        let statement = try SQLiteStatement(database, "SELECT \(columnList) FROM \(name)")
        var rows: [[UInt8]] = []
        while try statement.step() {
            let fields = zip(Int32(0)..., columns).map { index, column -> [UInt8] in
                guard column.kind == .integer else {
                    return statement.isNull(index) ? [0] : [1] + FuzzInput.chunk(statement.bytes(index))
                }
                return (0..<8).map { UInt8(truncatingIfNeeded: statement.integer(index) >> (56 - 8 * $0)) }
            }
            rows.append(Array(fields.joined()))
        }
        return rows
    }

    /// Reads one row and inserts it, unless it violates a constraint of the table.
    func insertRow(from input: inout FuzzInput, isIntact: Bool, into database: SQLiteDatabase) throws {
        let values = columns.map { column -> Value in
            guard column.kind != .integer else { return .integer(input.integer()) }
            let bytes = input.byte() == 0 ? nil : input.chunk()
            return column.kind == .blob ? .blob(bytes) : .text(bytes.map { String(decoding: $0, as: UTF8.self) })
        }
        let placeholders = String(repeating: "?,", count: columns.count)
        let statement = try SQLiteStatement(
            database, "INSERT OR IGNORE INTO \(name)(\(columnList),checksum) VALUES(\(placeholders)?)")
        for (index, value) in zip(Int32(1)..., values) {
            switch value {
            case .integer(let number): try statement.bind(index, number)
            case .text(let text): try statement.bind(index, text)
            case .blob(let bytes): try statement.bind(index, bytes)
            }
        }
        try statement.bind(Int32(columns.count + 1), isIntact ? try checksum(values, database) : 0)
        try statement.run()
    }

    private func checksum(_ values: [Value], _ database: SQLiteDatabase) throws -> Int64 {
        var values = values[...]
        if name == "entries", values.suffix(3).allSatisfy({ if case .integer(0) = $0 { true } else { false } }) {
            // A row from before revisions were stored.
            values.removeLast(3)
        } else if name == "lease_tenants", case .integer(let id) = values[0] {
            values[0] = .integer(try database.integer("SELECT checksum FROM leases WHERE id = \(id)") ?? 0)
        }
        var sum = Checksum()
        for value in values {
            switch value {
            case .integer(let number): sum.add(number)
            case .text(let text): sum.add(text)
            case .blob(let bytes): sum.add(bytes)
            }
        }
        return sum.value
    }
}

import RESP

extension RESPConnection {
    /// Passes the names of all instances, definitions and records to `body`, a page at a time.
    func scanKeys(
        pageSize: Int, _ body: ([[UInt8]]) async throws(RESPError) -> Void
    ) async throws(RESPError) {
        var cursor = Array("0".utf8)
        repeat {
            let page = try await call(
                RESPCommand("SCAN", [cursor, Array("MATCH".utf8), RedisKey.pattern], "COUNT \(pageSize)"))
            guard let parts = page.elements, parts.count == 2, let next = parts[0].bytes, let keys = parts[1].elements
            else { throw .lost("the SCAN response does not contain a cursor and keys") }
            cursor = next
            try await body(keys.compactMap(\.bytes))
        } while cursor != Array("0".utf8)
    }

    /// Returns the integer fields of a section of `INFO`, or none for a user without `+info`.
    func info(_ section: String) async throws(RESPError) -> [String: Int64] {
        try await infoTexts(section).compactMapValues { Int64($0) }
    }

    func infoTexts(_ section: String) async throws(RESPError) -> [String: String] {
        let text: String = try await send([RESPCommand("INFO", [], section)]).values.first?.string ?? ""
        return text.split(whereSeparator: \.isNewline).reduce(into: [:]) { fields, line in
            let parts: [Substring] = line.split(separator: ":")
            if parts.count == 2 { fields[String(parts[0])] = String(parts[1]) }
        }
    }
}

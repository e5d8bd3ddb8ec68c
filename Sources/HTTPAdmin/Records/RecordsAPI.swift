package import APISupport
import DNSWire
import HTTPServer
import JSON
package import RegistryStore

/// `/api/v1/records`: lists the DNS records from dynamic updates. Only a signed update can change them.
package struct RecordsAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter

    /// A page ends after this many records, or with the record that exceeds `maxPageBytes`.
    private static let maxPageCount = 1_000
    private static let maxPageBytes = 4 << 20
    private static let failed = APIError(.badRequest, "Failed to list records", detail: "")

    /// - Parameter writer: The registry, or the external store that it mirrors.
    package init(registry: Registry, writer: any RegistryWriter) {
        self.registry = registry
        self.writer = writer
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let operation = Operation("ListRecords", access: .tenant) { invocation async throws(APIError) in
            try list(invocation)
        }
        routes.add(.get, "/api/v1/records", operation.alsoForScopedTokens)
    }

    /// Lists the records in key order. If there is another page, `next` holds the value to pass as `?after=`.
    private func list(_ invocation: Invocation) throws(APIError) -> HTTPResponse {
        let keys = try Self.keys(selectedBy: invocation.call.query)
        try writer.checkContent(failing: Self.failed.message)
        var records: [JSONValue] = []
        var next: [UInt8]?
        if let keys {
            let found = registry.range(
                namespace: invocation.namespace.with(.records), lower: keys.lower, upper: keys.upper,
                limit: Self.maxPageCount)
            var (listed, byteCount) = (0, 0)
            for entry in found.entries where byteCount < Self.maxPageBytes {
                listed += 1
                byteCount += entry.storedValue?.count ?? 0
                next = listed < found.totalCount ? entry.key : nil
                // A value written directly to an external store may be invalid.
                if let record = DynamicRecord(entry) { records.append(record.json) }
            }
        }
        return HTTPResponse.json(.ok) { json in
            json.member("records", json: .array(records))
            if let next { json.member("next", String(decoding: next, as: UTF8.self)) }
        }.listing(isEmpty: records.isEmpty && next == nil)
    }

    /// Returns the keys that the parameters `name` and `after` select, or nil if they exclude each other.
    private static func keys(selectedBy query: String?) throws(APIError) -> KeyRange? {
        guard let items = URLText.queryItems(query ?? "") else {
            throw failed.with(detail: "query: \(URLText.invalidEncodingDetail)")
        }
        var (named, remaining) = (KeyRange.all, KeyRange.all)
        for item in items {
            switch item.name {
            case "name":
                guard !item.value.isEmpty, let name = try? OwnerName(item.value) else {
                    throw failed.with(
                        detail: "name: expected a name like laptop.skydns.local, got \"\(item.value.prefix(64))\"")
                }
                named = DynamicRecord.keyRange(of: name)
            case "after": remaining = KeyRange(lower: Array(item.value.utf8) + [0], upper: nil)
            default: throw failed.with(detail: "unknown parameter \"\(item.name.prefix(64))\"; expected name or after")
            }
        }
        return named.common(with: remaining)
    }
}

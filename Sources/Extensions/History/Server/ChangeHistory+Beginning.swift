import APISupport
import HTTPServer
import JSON
package import RegistryStore
import SQLite

/// `POST /api/v1/history`, with which a command learns whether it could be undone, and makes its requests one entry.
extension ChangeHistory {
    /// The size of a record apart from the entries that it holds.
    private static let recordOverheadBytes: Int = 160

    func begin(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = APIError(.badRequest, "Failed to begin a history entry", detail: "body: expected an object")
        let store: HistoryStore = try requireStore()
        guard (try? JSONValue.parse(invocation.call.body, maxValues: 16)) != .null else { throw failure }
        let body = try JSONMembers(parsing: invocation.call.body, failure: failure)
        if let other = body.fields(otherThan: ["changes", "bytes", "service_name"]).first {
            throw body.mismatch(other.name, other.value, expected: "only changes, bytes and service_name")
        }
        let tenant: Namespace = invocation.namespace
        let changes = Int(try body.integer("changes", in: 0...1 << 40) ?? 0)
        var bytes: Int = changes * Self.recordOverheadBytes + Int(try body.integer("bytes", in: 0...1 << 50) ?? 0)
        let service: String? = try body.string("service_name")
        func refusal(_ reason: String) -> APIError { APIError(.conflict, failure.message, detail: reason) }
        let room: Int
        do throws(HistoryStore.Unreadable) {
            room = min(
                store.limits.undoBytes, try await store.read { file throws(SQLiteError) in try file.room(for: tenant) })
        } catch {
            throw refusal("the node cannot record it, because \(error.reason)")
        }
        if let reason = store.failure { throw refusal("the node cannot record it, because \(reason)") }
        for entry in service.map({ registry.instances(namespace: tenant, service: $0) }) ?? [] where bytes <= room {
            if !entry.isFromSource { bytes += Self.recordBytes(deleting: entry) }
        }
        guard bytes <= room else {
            throw refusal("it is too large for the history, which has room for \(room >> 10) KiB")
        }
        let (id, ticket): (HistoryID, String) = recorder.begin(in: tenant)
        return .json(.ok, ["id": .string("\(id)"), "ticket": .string(ticket)])
    }

    /// Returns whether this process records the changes of a ticket in the entry.
    package func accepts(ticket: String, for id: HistoryID, in tenant: Namespace) -> Bool {
        recorder.tickets.entry(of: ticket, in: tenant, now: clock.unixMilliseconds()) == id
    }

    private static func recordBytes(deleting entry: Entry) -> Int {
        let (dot, state): (Dot, RecordedState?) = (entry.version.dot, RecordedState(entry, lease: nil))
        guard let record = HistoryRecord(id: .min, dot: dot, cause: .request, before: state, after: nil) else {
            return 0
        }
        var chunk = ByteWriter()
        RecordBytes.append(record, name: 0, to: &chunk)
        // The author and the lease.
        return chunk.bytes.count + 48 + (WriteAuthor.current?.subject.utf8.count ?? 0)
    }
}

import APISupport
import Basics
import HTTPServer
import History
import JSON
import RegistryStore

/// The route behind `regdns undo`.
struct UndoAPI: Sendable {
    let api: BackupAPI
    let history: ChangeHistory
    /// A decoded entry can take many megabytes.
    private let running = AsyncSemaphore(2)

    func addRoutes(to routes: inout RouteTable<Operation>) {
        let operation = Operation("Undo", access: .tenant) { invocation async throws(APIError) in
            try await running.take { () async throws(APIError) in try await undo(invocation) }
        }
        routes.add(.post, "/api/v1/history/{id}/undo", operation.alsoForScopedTokens.reading(.list))
    }

    private func undo(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure: APIError = UndoWriter.failure
        let query = try BackupAPI.query(
            of: invocation, allowing: ["dry_run", "skip_changed"], failing: failure.message)
        func invalid(_ name: String, _ text: String, expected: String) -> APIError {
            APIError(.badRequest, failure.message, detail: "\(name): \(PlainText.quoted(text)), expected \(expected)")
        }
        for (name, text) in query where Bool(text) == nil { throw invalid(name, text, expected: "true or false") }
        guard let id = HistoryID(invocation.parameters[0]) else {
            throw invalid("id", invocation.parameters[0], expected: "the ID of a history entry")
        }
        // An option in the body, such as `dry_run`, must not be ignored.
        guard invocation.call.body.isEmpty || (try? JSONValue.parse(invocation.call.body)) == [:] else {
            throw APIError(.badRequest, failure.message, detail: "body: expected none; the options are in the query")
        }
        try api.writer.checkContent(failing: failure.message)
        let entry: StoredEntry = try await history.entry(id, in: invocation.namespace)
        var steps: [UndoStep] = UndoStep.steps(of: entry.records())
        guard !steps.isEmpty else {
            throw failure.with(
                detail: "the entry has only check results, the maintenance of a Consul node, discovered instances, "
                    + "or a service that was already down")
        }
        let target = NamespaceWriter(
            api: api, tenant: invocation.namespace, isLocalClient: invocation.call.isFromLocalProgram)
        let policies: [String: PolicyUndo] = try await PolicyUndo.all(
            in: steps, of: id, history, target.registry, tenant: target.tenant)
        let writer = UndoWriter(target, undoing: id, steps: steps, policies: policies)
        for index in steps.indices {
            steps[index] = try writer.check(steps[index])
            if index % 100 == 99 { await Task.yield() }
        }
        let isDryRun: Bool = query["dry_run"] == "true"
        if !isDryRun {
            if query["skip_changed"] != "true" { try Self.refuseConflicts(in: steps) }
            WriteAuthor.current?.note = "undo of \(id)"
            steps = await writer.revert(steps)
        }
        let warnings: [String] = entry.mayBeIncomplete ? ["The history may lack some changes of this entry."] : []
        var fields: [(String, JSONValue)] = [
            ("dry_run", .bool(isDryRun)), ("changes", .array(steps.map(\.json))), ("warnings", .texts(warnings)),
        ]
        if let own = WriteAuthor.current?.entryID { fields.append(("history_id", .string(own))) }
        return .json(.ok, .object(fields))
    }

    private static func refuseConflicts(in steps: [UndoStep]) throws(APIError) {
        let conflicts: [UndoStep] = steps.filter { $0.status == .conflict }
        guard let first = conflicts.first else { return }
        let more: String = conflicts.count > 1 ? " (and \(conflicts.count - 1) more)" : ""
        throw UndoWriter.failure.with(
            detail: "\(PlainText.quoted(first.state.displayName)): \(first.reason ?? "")\(more), so nothing was undone")
    }
}

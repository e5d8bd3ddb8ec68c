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
        if let ticket = WriteAuthor.current?.ticket, !history.accepts(ticket: ticket, for: id, in: invocation.namespace)
        {
            throw failure.with(detail: "its requests went to several nodes, or the node has restarted")
        }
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
        let skipsChanged: Bool = query["skip_changed"] == "true"
        let writer = UndoWriter(target, undoing: id, steps: steps, policies: policies, skipsChanged: skipsChanged)
        var intents: [[Intent]] = []
        for index in steps.indices {
            let planned: (step: UndoStep, intents: [Intent]) = try writer.check(steps[index])
            steps[index] = planned.step
            intents.append(planned.intents)
            if index % 100 == 99 { await Task.yield() }
        }
        var warnings: [String] = entry.mayBeIncomplete ? ["the history may lack some changes of this entry"] : []
        if let limit = writer.limitExceeded(by: steps, intents) {
            warnings.append("there is no room for all of it (\(limit))")
        }
        let isDryRun: Bool = query["dry_run"] == "true"
        if !isDryRun {
            if !skipsChanged, let obstacle = Self.conflict(in: steps) ?? warnings.first {
                throw failure.with(detail: "\(obstacle), so nothing was undone")
            }
            WriteAuthor.current?.note = "undo of \(id)"
            WriteAuthor.current?.isCommand = true
            steps = await writer.revert(steps)
        }
        var fields: [(String, JSONValue)] = [
            ("dry_run", .bool(isDryRun)), ("changes", .array(steps.map(\.json))), ("warnings", .texts(warnings)),
        ]
        if let own = WriteAuthor.current?.entryID { fields.append(("history_id", .string(own))) }
        return .json(.ok, .object(fields))
    }

    private static func conflict(in steps: [UndoStep]) -> String? {
        let conflicts: [UndoStep] = steps.filter { $0.status == .conflict }
        let more: String = conflicts.count > 1 ? " (and \(conflicts.count - 1) more)" : ""
        return conflicts.first.map { "\(PlainText.quoted($0.state.displayName)): \($0.reason ?? "")\(more)" }
    }
}

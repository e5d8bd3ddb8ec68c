import Basics
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
package import Settings

/// The writes of one command, as one entry of the server's history.
///
/// Create it before the first write, which tells the user if no undo will be possible. Send the writes with its
/// `ticket`, and then call `offerUndo`.
package struct UndoableChange: Sendable {
    /// What a command is about to change, from which the server estimates the size of the entry.
    package struct Size: Sendable {
        package var changes: Int
        /// The size of the changed entries as JSON, before and after.
        package var bytes: Int
        /// A service that the command deletes.
        var service: String?

        package init(changes: Int = 0, bytes: Int = 0, deleting service: String? = nil) {
            (self.changes, self.bytes, self.service) = (changes, bytes, service)
        }
    }

    /// What to do about a change that no undo reverts.
    package static let remedy: String = "to go back, you need an earlier backup"

    /// A client whose requests belong to the entry.
    package let api: APIClient
    /// Nil if the requests make separate entries.
    package let ticket: String?
    private let id: String?
    /// Whether the server is too old to join requests. It can still undo a single one.
    private let isOlderServer: Bool
    private let what: String
    private let arguments: [String]

    /// - Parameters:
    ///   - what: Names the change in notices, such as `import`.
    ///   - isOneRequest: Whether the command does not need the ticket.
    ///   - arguments: The flags that `regdns undo` needs to reach the same namespace.
    package init(_ what: String, _ size: Size, isOneRequest: Bool = false, with api: APIClient, arguments: [String])
        async throws(UserError)
    {
        var fields: [(String, JSONValue)] = [("changes", .integer(size.changes)), ("bytes", .integer(size.bytes))]
        if let service = size.service { fields.append(("service_name", .string(service))) }
        let reply: HTTPReply = try await api.post("/api/v1/history", json: JSONValue.object(fields).serialized())
        let json: JSONValue? = try? api.document(reply)
        let ticket: String? = json?.member("ticket")?.stringValue
        (self.what, self.arguments, self.ticket) = (what, arguments, ticket)
        id = json?.member("id")?.stringValue
        isOlderServer = [404, 405].contains(reply.status)
        self.api = api.changingClients { $0.historyTicket = ticket }
        // The command's first write reports credentials that may not write.
        let mayWrite: Bool = reply.status != 401 && !reply.body.contains(text: "Permission denied")
        guard ticket == nil, mayWrite, !(isOlderServer && isOneRequest) else { return }
        let reason: String = isOlderServer ? "the server runs an earlier release" : Self.detail(of: reply)
        report("cannot be undone as a whole: \(reason)", remedy: Self.remedy)
    }

    /// Runs the writes, and offers to undo those that were made even if some fail.
    package func run<Value>(_ writes: (APIClient) async throws -> Value) async throws -> Value {
        do {
            let value: Value = try await writes(api)
            await offerUndo()
            return value
        } catch {
            if (error as? UserError)?.status != .unreachable { await offerUndo() }
            throw error
        }
    }

    /// Prints the command that reverts the change, once a dry run has shown that it works.
    ///
    /// - Parameter requestEntry: The entry that the response to the only write has named.
    package func offerUndo(requestEntry: String? = nil) async {
        guard let id = isOlderServer ? requestEntry : id else { return }
        let reply: HTTPReply
        do {
            reply = try await api.post("/api/v1/history/\(id)/undo?dry_run=true")
        } catch {
            return report("may not be undoable: \(error.what) \(error.why)", remedy: "see 'regdns history'")
        }
        let detail: String = Self.detail(of: reply)
        // The command has changed nothing that an undo reverts.
        guard reply.status != 404, !detail.hasPrefix("the entry has only") else { return }
        if reply.status == 403, detail.contains("loopback check") {
            return report("has the history ID \(id), but \(detail)", remedy: "add --skip-changed to undo the rest here")
        }
        let result: JSONValue? = try? api.document(reply)
        if let obstacle = result == nil ? detail : result?.strings("warnings").first {
            return report("turns out not to be undoable as a whole: \(obstacle)", remedy: "see 'regdns history'")
        }
        let hasConflicts: Bool = result?.elements("changes").contains { $0.text("status") == "conflict" } == true
        let command: [String] = ["regdns", "undo", id] + arguments + (hasConflicts ? ["--skip-changed"] : [])
        let label: String = hasConflicts ? "To undo what has not changed since" : "To undo"
        StandardStreams.printError(PlainText.oneLine("\(label): \(command.joined(separator: " "))"))
    }

    private static func detail(of reply: HTTPReply) -> String {
        reply.headers.first(name: "Error-Detail") ?? "status \(reply.status)"
    }

    private func report(_ why: String, remedy: String) {
        StandardStreams.printError(UserError(what: what, why: why, remedy: remedy).description)
    }
}

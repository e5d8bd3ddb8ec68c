import APISupport
import Basics
import Catalog
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// The route behind `regdns apply`. It takes a batch of entries in the format of a catalog file.
struct ApplyAPI: Sendable {
    static let path: String = "/api/v1/apply"
    static let bodyLimit: Int = 4 << 20
    /// The most entries and deletions in one request.
    static let batchLimit: Int = 256
    static let failure: APIError = APIError(.badRequest, "Failed to apply", detail: "")
    static let expectedName: String = "1 to 64 letters, digits, dots, underscores, hyphens and slashes"
    private static let maxValues: Int = 200_000

    let api: BackupAPI

    func addRoutes(to routes: inout RouteTable<Operation>) {
        // A read-only token may make a dry run.
        let operation = Operation("Apply", access: .tenant, handle: apply).with(scopedTokens: .admittedWithAnyMethod)
        routes.add(.post, Self.path, operation.reading(.list))
    }

    static func isValid(name: String) -> Bool {
        (1...64).contains(name.utf8.count)
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-/".contains($0)) }
    }

    private func apply(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let query: [String: String] = try BackupAPI.query(
            of: invocation, allowing: ["dry_run", "managed_by", "take_over"], failing: Self.failure.message)
        func flag(_ name: String) throws(APIError) -> Bool {
            guard let value = Bool(query[name] ?? "false") else {
                throw Self.failure.with(detail: "\(name): expected true or false")
            }
            return value
        }
        let (isDryRun, name): (Bool, String?) = (try flag("dry_run"), query["managed_by"])
        if !isDryRun { try ScopedAccess.require { access throws(RegistryError) in try access.checkIsWritable() } }
        if let name, !Self.isValid(name: name) {
            throw Self.failure.with(detail: "managed_by: \(PlainText.quoted(name)), expected \(Self.expectedName)")
        }
        let targets: [ApplyWriter.Target] = try Self.targets(in: invocation.call.body, mayPrune: name != nil)
        try api.writer.checkContent(failing: Self.failure.message)
        do throws(RegistryError) {
            // An outdated copy would show no difference, and would hide entries from a prune.
            for namespace in [invocation.namespace, invocation.namespace.with(.policies)] {
                try await api.externalStore?.catchUp(with: .all, in: namespace)
            }
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
        WriteAuthor.current?.note = name.map { "apply of \($0)" } ?? "apply"
        let writer = ApplyWriter(
            NamespaceWriter(
                api: api, tenant: invocation.namespace, isLocalClient: invocation.call.isFromLocalProgram,
                isDryRun: isDryRun), manager: name ?? "", takesOver: try flag("take_over"))
        let results: [ApplyResult] = try await writer.apply(targets)
        var fields: [(String, JSONValue)] = [("results", .array(results.map(\.json)))]
        if isDryRun {
            let needs: ApplyRoom = results.map(\.needs).reduce(ApplyRoom(), +)
            fields += [
                ("needed_room", needs.json), ("room", needs.free(in: invocation.namespace, of: api.registry).json),
            ]
        }
        if let warning = isolationWarning { fields.append(("warning", .string(warning))) }
        return .json(.ok, .object(fields))
    }

    /// A gossip node accepts writes even if most of the cluster has gone on without it.
    private var isolationWarning: String? {
        let nodes: [String: NodeStatus] = api.registry.isMirror ? [:] : api.health.membership.view.nodes
        let failed: Int = nodes.values.count { if case .failed = $0 { true } else { false } }
        guard failed > nodes.values.count(where: { $0 == .alive }) else { return nil }
        return "node \(api.registry.node) cannot reach \(failed) of its peers, so it may lack their changes; "
            + "repeat the apply once they are back"
    }

    private static func targets(in body: [UInt8], mayPrune: Bool) throws(APIError) -> [ApplyWriter.Target] {
        guard String(validating: body, as: UTF8.self) != nil,
            let fields = (try? JSONValue.parse(body, maxValues: maxValues))?.objectValue
        else { throw failure.with(detail: "body: expected a JSON object of at most \(maxValues) values, in UTF-8") }
        let members = JSONMembers(fields, failure: failure)
        let prune: JSONMembers? = try members.object("prune")
        let unknown = members.fields(otherThan: ["instances", "policies", "prune"]).map(\.name)
        if let name = unknown.first ?? prune?.fields(otherThan: ["instances", "policies"]).first?.name {
            throw failure.with(detail: IgnoredField(unknown: name, known: ["instances", "policies", "prune"]).error)
        }
        let deletions: [ApplyWriter.Target] =
            try (prune?.strings("instances") ?? []).map { .noInstance(id: $0) }
            + (prune?.strings("policies") ?? []).map { .noPolicy(service: $0) }
        guard mayPrune || deletions.isEmpty else { throw failure.with(detail: "prune: needs managed_by") }
        var targets: [ApplyWriter.Target] = []
        for list in ["instances", "policies"] {
            let value: JSONValue = members.any(list) ?? .array([])
            guard let entries = value.arrayValue else { throw members.mismatch(list, value, expected: "an array") }
            guard targets.count + entries.count + deletions.count <= batchLimit else {
                throw failure.with(detail: "body: expected at most \(batchLimit) entries and deletions")
            }
            for (index, entry) in entries.enumerated() {
                do throws(CatalogProblem) {
                    var problems: [CatalogProblem] = []
                    targets.append(
                        list == "policies"
                            ? .policy(try CatalogPolicy(entry))
                            : .instance(try CatalogInstance(applying: entry, problems: &problems)))
                    if let problem = problems.first { throw problem }
                } catch {
                    throw failure.with(detail: "\(list)[\(index)]: \(error.error)")
                }
            }
        }
        targets += deletions
        var seen: Set<ApplyItem.Identity> = []
        if let index = targets.firstIndex(where: { !seen.insert($0.identity).inserted }) {
            throw failure.with(detail: "body: item \(index + 1) repeats an instance or a policy; expected each once")
        }
        return targets
    }
}

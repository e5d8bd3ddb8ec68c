import APISupport
import Basics
import FeatureAPI
import HTTPServer
import JSON
import Logging
import RegistryStore

/// Serves `/api/v1/revocations`, where operators revoke tokens and list the revocations.
struct RevocationAPI: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let list: RevocationList
    /// Nil unless this node verifies tokens.
    let tokens: TokenAuthenticator?
    /// Nil without gossip.
    let cluster: (any ClusterControl)?
    let clock: RegistryClock
    let logger: Logger
    /// The most that all records may take, so that they fit in the first line of a backup.
    var maxBytes: Int = 12 << 20

    /// How long a record outlasts its token, in case clocks differ.
    private static let retentionMilliseconds: Int64 = 7 * 86_400_000
    /// How far the client's clock may move the time of a subject's revocation ahead.
    private static let maxLeadMilliseconds: Int64 = 300_000
    /// The largest difference between the client's clock and this one that a response waits for.
    private static let maxAwaitedSkewMilliseconds: Int64 = 5_000
    /// The most obsolete records that one request removes, and the most that it examines.
    private static let maxRemovals: Int = 8
    private static let maxExamined: Int = 64
    private static let failure = APIError(.badRequest, "Failed to revoke", detail: "")

    /// A valid request to revoke.
    private struct Request {
        let revocation: Revocation
        let warnings: [String]
        /// The earliest time for the response.
        var responseTime: ContinuousClock.Instant = .now
    }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        routes.add(.get, Revocation.path, Operation("Revocations", access: .tenant, handle: read).forOperators)
        routes.add(.post, Revocation.path, Operation("Revoke", access: .tenant, handle: revoke).forOperators)
        routes.add(
            .post, Revocation.restorePath,
            Operation("RestoreRevocations", access: .tenant, handle: restore).forOperators)
    }

    private func read(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list the revocations")
        let records: [JSONValue] = Revocation.all(in: registry).map(\.json)
        let body: JSONValue = .object([("revocations", .array(records))] + (await lackingNodes()))
        return HTTPResponse.json(.ok, body).listing(isEmpty: records.isEmpty)
    }

    private func revoke(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        guard let tokens else {
            throw APIError(.conflict, Self.failure.message, detail: "this server does not run with --auth jwt")
        }
        let body: JSONValue = try Self.object(invocation.call.body)
        let request: Request = try body.member("token") == nil ? subject(in: body, tokens) : token(in: body, tokens)
        let revocation: Revocation = request.revocation
        if try await store([revocation], failing: Self.failure.message) > 0 {
            logger.notice(
                revocation.tokenHash == nil ? "revoked the tokens of a subject" : "revoked a token",
                metadata: [
                    "namespace": "\(revocation.tenant)", "subject": "\(revocation.subject ?? "-")",
                    "client": "\(invocation.call.client ?? "-")",
                ])
        }
        let stored: Revocation? = registry.entry(namespace: Revocation.namespace, key: revocation.key)
            .flatMap(Revocation.init)
        let fields: [(String, JSONValue)] = [
            ("revocation", (stored ?? revocation).json), ("warnings", .array(request.warnings.map(JSONValue.string))),
        ]
        // The revocation is already in effect, so a cancelled wait does no harm.
        try? await Task.sleep(until: request.responseTime)
        return .json(.ok, .object(fields + (await lackingNodes())))
    }

    private func restore(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = APIError(.badRequest, "Failed to restore the revocations", detail: "")
        let body: JSONValue? = try? JSONValue.parse(invocation.call.body)
        guard body?.objectValue?.count == 1, let items = body?.member("revocations")?.arrayValue,
            items.count <= Revocation.batchLimit
        else {
            throw failure.with(detail: "body: expected only revocations, a list of at most \(Revocation.batchLimit)")
        }
        let revocations: [Revocation?] = items.map(Self.saved)
        if let index = revocations.firstIndex(of: nil) {
            throw failure.with(
                detail: "revocations[\(index)]: expected only a namespace, a subject or a token_sha256 of 64 lowercase "
                    + "hex digits, and RFC 3339 times in revoked and, for a token, expires")
        }
        let added: Int = try await store(revocations.compactMap(\.self), failing: failure.message)
        return .json(.ok, .object([("added", .integer(added))]))
    }

    // MARK: Request bodies

    private static func object(_ bytes: [UInt8]) throws(APIError) -> JSONValue {
        guard let body = try? JSONValue.parse(bytes), body.objectValue != nil else {
            throw failure.with(detail: "body: expected a JSON object")
        }
        return body
    }

    /// Returns the record as it will be read back, with its times limited to the years from 1970 to 9999. Nil if it
    /// would omit one of the fields.
    private static func saved(_ item: JSONValue) -> Revocation? {
        guard let revocation = Revocation(item).flatMap({ Revocation($0.json) }) else { return nil }
        return revocation.json.objectValue?.count == item.objectValue?.count ? revocation : nil
    }

    private static func check(_ body: JSONValue, hasOnly names: [String]) throws(APIError) {
        guard let (name, _) = body.objectValue?.first(where: { !names.contains($0.0) }) else { return }
        throw failure.with(
            detail: "body: has the field \(PlainText.quoted(name)), expected only \(names.joined(separator: ", "))")
    }

    /// A token that this node rejects is revoked too, because it may be valid on another node or later.
    private func token(in body: JSONValue, _ tokens: TokenAuthenticator) throws(APIError) -> Request {
        try Self.check(body, hasOnly: ["token"])
        let text = String(body.text("token").trimmingPrefix("jwt."))
        guard let revocation = (try? SignedToken(text))?.revocation(at: clock.unixMilliseconds()) else {
            throw Self.failure.with(detail: "token: expected a JWT with a namespace claim")
        }
        let warnings: [String] = tokens.defect(of: text).map { ["this server already rejects the token: \($0)"] } ?? []
        return Request(revocation: revocation, warnings: warnings)
    }

    private func subject(in body: JSONValue, _ tokens: TokenAuthenticator) throws(APIError) -> Request {
        try Self.check(body, hasOnly: ["subject", "namespace", "client_time"])
        let subject: String = body.text("subject")
        guard (1...Revocation.maxSubjectBytes).contains(subject.utf8.count) else {
            throw Self.failure.with(
                detail: "body: expected a token, or a subject of 1 to \(Revocation.maxSubjectBytes) bytes")
        }
        let namespace: Namespace = body.member("namespace") == nil ? .default : Namespace(body.text("namespace"))
        do throws(RegistryError) {
            try namespace.checkName()
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
        let now: Int64 = clock.unixMilliseconds()
        let given: String? = body.member("client_time").map { $0.stringValue ?? "" }
        guard let clientTime = given.map(CivilTime.unixMilliseconds(rfc3339:)) ?? now else {
            throw Self.failure.with(detail: "client_time: \(PlainText.quoted(given ?? "")), expected an RFC 3339 time")
        }
        // Tokens are dated by the clock of the machine that issued them, which is usually the client's.
        let time: Int64 = min(max(now, clientTime), now + Self.maxLeadMilliseconds)
        var warning: String?
        if clientTime > time {
            warning =
                "the client's clock is \((clientTime - now) / 1_000) s ahead, so tokens that it issued since "
                + "\(CivilTime(unixMilliseconds: time).rfc3339) remain valid"
        } else if now - clientTime > Self.maxAwaitedSkewMilliseconds {
            warning =
                "the client's clock is \((now - clientTime) / 1_000) s behind, so the tokens that it issues for "
                + "this subject within that time are rejected too"
        }
        let doubts: [String?] = [doubt(about: subject, in: namespace, tokens), doubt(about: namespace, body)]
        return Request(
            revocation: Revocation(subject: subject, in: namespace.tenant, at: time),
            warnings: ([warning] + doubts).compactMap(\.self),
            responseTime: .now + Self.delay(afterRevokingAt: time, now: now, clientTime: clientTime))
    }

    /// Returns how long it takes until the second after a revocation has begun, on both clocks if they are close.
    ///
    /// JWT libraries write whole seconds in `iat`. Until then, a new token looks the same as a revoked one.
    private static func delay(afterRevokingAt time: Int64, now: Int64, clientTime: Int64) -> Duration {
        let skew: Int64 = abs(now - clientTime)
        return .milliseconds(1_000 - time % 1_000 + (skew <= maxAwaitedSkewMilliseconds ? skew : 0))
    }

    /// Returns a warning if the subject may be mistyped. Tokens are issued without a server, so no node has a list.
    private func doubt(about subject: String, in namespace: Namespace, _ tokens: TokenAuthenticator) -> String? {
        let (isSeen, hasForgotten) = tokens.withSeenSubjects { ($0.contains(subject, in: namespace), $0.hasForgotten) }
        guard !isSeen else { return nil }
        return "node \(registry.node) has not seen a token of \(PlainText.quoted(subject)) in the namespace "
            + "\(PlainText.quoted(namespace.tenant)) \(hasForgotten ? "recently" : "since it started"); "
            + "check the spelling, unless the subject is idle or uses other nodes"
    }

    /// Returns a warning if the namespace may not be the one that the operator meant. Its tokens are not known.
    private func doubt(about namespace: Namespace, _ body: JSONValue) -> String? {
        let tenants = Set(registry.namespaces().filter { $0 != Revocation.namespace }.map { $0.with(.registrations) })
        guard let other = tenants.subtracting([namespace]).min(),
            body.member("namespace") == nil || !tenants.contains(namespace)
        else { return nil }
        let name: String = PlainText.quoted(namespace.tenant)
        return "this covers only the namespace \(name)\(tenants.contains(namespace) ? "" : ", which has no entries"); "
            + "the subject's tokens for others, such as \(PlainText.quoted(other.tenant)), remain valid"
    }

    // MARK: Writing

    /// Returns the number of new records. It omits those that the store has, or that a later one supersedes.
    private func store(_ revocations: [Revocation], failing message: String) async throws(APIError) -> Int {
        try writer.checkContent(failing: message)
        var keys: Set<[UInt8]> = []
        let new: [Revocation] = revocations.filter { revocation in
            let key: [UInt8] = revocation.key
            return keys.insert(key).inserted && !list.isObsolete(revocation, at: .min)
                && registry.entry(namespace: Revocation.namespace, key: key).flatMap(Revocation.init) == nil
        }
        guard let first = new.first else { return 0 }
        await removeObsoleteRecords(from: first.key)
        guard list.stored.bytes < maxBytes else {
            throw APIError(
                .serviceUnavailable, message,
                detail: "the revocations exceed the limit of \(maxBytes) bytes; replace the signing key instead")
        }
        try await writer.apply(new.map(\.put), failing: message)
        return new.count
    }

    /// Examines the records around a new key. Keys are hashes, so in time that reaches all of them.
    private func removeObsoleteRecords(from key: [UInt8]) async {
        let limit: Int = list.stored.bytes < maxBytes ? Self.maxExamined : .max
        // The records of one subject differ only in the time at the end of their keys.
        let start = Array(key.dropLast(16))
        var entries: [Entry] = registry.range(namespace: Revocation.namespace, lower: start, upper: nil, limit: limit)
            .entries
        entries +=
            registry.range(
                namespace: Revocation.namespace, lower: [], upper: start, limit: limit - entries.count
            ).entries
        let time: Int64 = clock.unixMilliseconds() - Self.retentionMilliseconds
        let obsolete: [Entry] = entries.filter { Revocation($0).map { list.isObsolete($0, at: time) } ?? false }
        for entry in obsolete.prefix(Self.maxRemovals) {
            // A record that remains does no harm.
            _ = try? await writer.apply([.delete(namespace: entry.namespace, key: entry.key)])
        }
    }

    // MARK: Other nodes

    /// Returns the fields that name the nodes on which a revocation has no effect now.
    private func lackingNodes() async -> [(String, JSONValue)] {
        let members: [ClusterMember] = ((try? await cluster?.members()) ?? []).filter {
            $0.role == "regdns" && !$0.isSelf && $0.state != .left
        }
        var older = Set(members.filter { !$0.hasRevocations }.map(\.name))
        if registry.isMirror { older.formUnion(EnforcementMark.olderNodes(in: registry)) }
        return [
            ("older_nodes", .array(older.sorted().map(JSONValue.string))),
            ("unreachable_nodes", .array(members.filter { $0.state != .alive }.map { .string($0.name) })),
            ("knows_all_nodes", .bool(!registry.isMirror && registry.completeness.missingConfirmation == nil)),
        ]
    }
}

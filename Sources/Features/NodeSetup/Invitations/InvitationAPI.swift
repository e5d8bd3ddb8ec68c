import APISupport
import Basics
import Cryptography
import FeatureAPI
import HTTPClient
import HTTPServer
import JSON
import Logging
import RegistryStore
import TLS

/// Serves `/api/v1/cluster/invitations`, where operators create, list and cancel invitations.
struct InvitationAPI: Sendable {
    static let path: String = "/api/v1/cluster/invitations"
    static let defaultLifetimeSeconds: Int64 = 3_600
    /// A request is empty for the list, or is the ID to cancel. The response lists the invitations concerned.
    private static let topic: String = "invitation list"
    private static let failure: APIError = APIError(.badRequest, "Failed to create the invitation", detail: "")

    let node: InvitingNode
    let store: InvitationStore
    let clock: RegistryClock
    let logger: Logger
    /// See `StatusProviders.differingSettings`.
    let differingSettings: @Sendable () -> [String: [String]]

    func addRoutes(to routes: inout RouteTable<Operation>) {
        routes.add(.post, Self.path, Operation("Invite", access: .tenant, handle: create).forOperators.operational)
        routes.add(.get, Self.path, Operation("Invitations", access: .tenant, handle: list).forOperators.operational)
        routes.add(
            .delete, Self.path + "/{id}",
            Operation("CancelInvitation", access: .tenant, handle: cancel).forOperators.operational)
        node.cluster?.serve(Self.topic) { JSONValue.array(respond(to: $0)).serialized() }
    }

    private func create(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let bytes: [UInt8] = invocation.call.body
        let body = try JSONMembers(parsing: bytes.isEmpty ? Array("{}".utf8) : bytes, failure: Self.failure)
        if let other = body.fields(otherThan: ["uses", "lifetime_seconds", "address"]).first {
            throw Self.failure.with(
                detail: "\(PlainText.quoted(other.name)): unknown field; expected uses, lifetime_seconds or address")
        }
        let uses: Int64 = try body.integer("uses", in: 1...Int64(Invitation.maxUses)) ?? 1
        let lifetime: Int64 =
            try body.integer("lifetime_seconds", in: 1...Invitation.maxLifetimeSeconds) ?? Self.defaultLifetimeSeconds
        try await node.checkCanInvite()
        let chosen: HTTPOrigin? = try body.string("address").map { address throws(APIError) in
            guard let origin = InvitationToken.origin(address), address.hasSuffix(":\(origin.hostAndPort?.port ?? 0)")
            else {
                throw Self.failure.with(detail: "address: \(PlainText.quoted(address)), expected HOST:PORT")
            }
            return origin
        }
        let origin: HTTPOrigin = try node.invitationOrigin(chosen: chosen, call: invocation.call)
        let token = InvitationToken(
            secret: .random(count: InvitationToken.secretBytes), pin: InvitationToken.pin(of: try node.authority().der),
            node: origin)
        let invitation = Invitation(
            digest: Invitation.digest(of: token.secret, issuer: node.name),
            expiry: (clock.unixMilliseconds() + 999) / 1_000 + lifetime, usesLeft: Int(uses))
        try store.change { book throws(APIError) in try book.add(invitation) }
        logger.notice(
            "created an invitation",
            metadata: ["invitation": "\(invitation.id)", "client": "\(invocation.call.client ?? "-")"])
        var warnings: [String] =
            store.directory == nil ? ["\(node.name) has no --data-dir, so a restart cancels the invitation"] : []
        for name in Set(differingSettings().values.joined()).sorted() {
            warnings.append("the new node receives --\(name) from \(node.name), but another node has a different value")
        }
        let fields: [(String, JSONValue)] = [
            ("token", .string(token.text)), ("address", .string(origin.authority)), ("warnings", .texts(warnings)),
        ]
        return .json(.created, .object(self.fields(of: invitation) + fields))
    }

    private func list(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let (theirs, unreachable) = await askPeers([])
        return .json(.ok, ["invitations": .array(respond(to: []) + theirs), "unreachable_nodes": .texts(unreachable)])
    }

    private func cancel(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let id: String = invocation.parameters[0]
        // A token in place of the ID is not echoed.
        guard id.utf8.count == 8, HexText.decode(Array(id.utf8)) != nil else {
            throw APIError(.badRequest, "Failed to cancel the invitation", detail: "id: expected 8 hex digits")
        }
        if let own = respond(to: Array(id.utf8)).first { return .json(.ok, own) }
        let (theirs, unreachable) = await askPeers(Array(id.utf8))
        if let cancelled = theirs.first { return .json(.ok, cancelled) }
        guard unreachable.isEmpty else {
            throw APIError(
                .conflict, "Failed to cancel the invitation",
                detail: "no reachable node has it, and it may be on \(unreachable.joined(separator: ", "))")
        }
        throw APIError(.notFound, "Invitation not found", detail: "id: no invitation has the ID \(id)")
    }

    // MARK: All nodes

    private func respond(to request: [UInt8]) -> [JSONValue] {
        guard !request.isEmpty else { return store.current.open.map { .object(fields(of: $0)) } }
        let id = String(decoding: request, as: UTF8.self)
        guard store.cancel(id: id) else { return [] }
        logger.notice("cancelled an invitation", metadata: ["invitation": "\(id)"])
        return [["id": .string(id), "node": .string(node.name)]]
    }

    private func askPeers(_ request: [UInt8]) async -> (invitations: [JSONValue], unreachable: [String]) {
        let peers: [ClusterPeer] = await node.cluster?.requestPeers() ?? []
        return await withTaskGroup(of: (name: String, invitations: [JSONValue]?).self) { group in
            for peer in peers {
                group.addTask {
                    guard case .response(let bytes) = await peer.send(Self.topic, request) else {
                        return (peer.name, nil)
                    }
                    return (peer.name, (try? JSONValue.parse(bytes))?.arrayValue)
                }
            }
            var replies: [(name: String, invitations: [JSONValue]?)] = []
            for await reply in group { replies.append(reply) }
            replies.sort { $0.name < $1.name }
            return (replies.flatMap { $0.invitations ?? [] }, replies.filter { $0.invitations == nil }.map(\.name))
        }
    }

    private func fields(of invitation: Invitation) -> [(String, JSONValue)] {
        invitation.fields + [("node", .string(node.name))]
    }
}

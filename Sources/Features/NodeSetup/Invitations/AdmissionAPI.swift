import APISupport
import Basics
import DNSWire
import FeatureAPI
import HTTPServer
import JSON
import Logging
import RegistryStore
import Settings
import Synchronization
import TLS

/// Serves the requests of `regdns join`: the CA's certificate, and the exchange of an invitation for the secrets.
final class AdmissionAPI: Sendable {
    static let authorityPath: String = "/api/v1/cluster/ca"
    static let path: String = "/api/v1/cluster/admissions"
    private static let maxBodyBytes: Int = 4_096
    private static let failure: APIError = APIError(.badRequest, "Failed to join", detail: "")

    private let node: InvitingNode
    private let store: InvitationStore
    private let clock: RegistryClock
    private let logger: Logger
    private let warnings: WarningLimiter
    private let failures: Mutex<FailedAttempts> = Mutex(FailedAttempts())

    init(node: InvitingNode, store: InvitationStore, clock: RegistryClock, logger: Logger) {
        self.node = node
        self.store = store
        self.clock = clock
        self.logger = logger
        warnings = WarningLimiter(now: clock.monotonicMilliseconds)
    }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        routes.add(.get, Self.authorityPath, Operation("ClusterCA", access: .open, handle: authority))
        routes.add(.post, Self.path, Operation("Admit", access: .open, handle: admit))
        routes.add(
            .delete, InvitationAPI.path + "/{id}/admitted/{node}",
            Operation("ReleaseInvitation", access: .tenant, handle: release).forOperators.operational)
    }

    private func authority(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        .json(.ok, ["pem": .string(String(decoding: try node.authority().pem, as: UTF8.self))])
    }

    private func admit(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let call: HTTPCall = invocation.call
        guard call.body.count <= Self.maxBodyBytes else {
            throw Self.failure.with(detail: "body: \(call.body.count) bytes, expected at most \(Self.maxBodyBytes)")
        }
        let body = try JSONMembers(parsing: call.body, failure: Self.failure)
        let digest: [UInt8] = Invitation.digest(
            of: HexText.decode(Array((body.secret("secret") ?? "").utf8)) ?? [], issuer: node.name)
        try authenticate(digest, from: call.client ?? "-")
        let wanted: Invitation.Guest = try Self.guest(in: body)
        let mayRename: Bool = try body.bool("may_rename") ?? false
        try await node.checkCanInvite()
        let members: [ClusterMember] = try await node.members()
        var admission: Admission = try await node.admission(among: members, call: call)
        let running: [Invitation.Guest] = members.map {
            Invitation.Guest(name: $0.name, address: SocketEndpoint.parse($0.address)?.host ?? "")
        }
        let invitation: Invitation = try store.change { book throws(APIError) in
            admission.node = try name(for: wanted, mayRename: mayRename, running: running, in: book)
            return try book.redeem(digest, for: Invitation.Guest(name: admission.node, address: wanted.address))
        }
        admission.invitation = invitation.id
        node.cluster?.expect(member: admission.node, true)
        store.counts.withLock { $0.admitted += 1 }
        logger.notice(
            "admitted a node",
            metadata: [
                "member": "\(admission.node)", "address": "\(wanted.address)", "invitation": "\(invitation.id)",
                "client": "\(call.client ?? "-")",
            ])
        return .json(.ok, admission.json)
    }

    /// Only an operator may return a use. A node that has been admitted has the operator token.
    private func release(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let (id, guest): (String, String) = (invocation.parameters[0], invocation.parameters[1])
        guard try store.change({ $0.release(id: id, guest: guest) }) else {
            throw APIError(.notFound, "Admission not found", detail: "this node has no such invitation or admission")
        }
        node.cluster?.expect(member: guest, false)
        logger.notice(
            "an admitted node could not be set up, and has returned its use of the invitation",
            metadata: ["member": "\(guest)", "invitation": "\(id)", "client": "\(invocation.call.client ?? "-")"])
        return .json(.ok) { _ in }
    }

    /// Throws unless the invitation can be used, and the client has not presented too many that cannot.
    private func authenticate(_ digest: [UInt8], from client: String) throws(APIError) {
        let now: Int64 = clock.monotonicMilliseconds()
        if let seconds = failures.withLock({ $0.delay(of: client, now: now) }) {
            store.counts.withLock { $0.rateLimited += 1 }
            throw APIError(
                .tooManyRequests, "Too many invalid invitations", detail: "this address may try again in \(seconds) s",
                retryAfterSeconds: seconds)
        }
        do throws(APIError) {
            _ = try store.current.check(digest)
        } catch {
            failures.withLock { $0.record(client, now: now) }
            store.counts.withLock { $0.rejected += 1 }
            warnings.warn(logger, "invitation", "rejected an invitation from \(client): \(error.detail)")
            throw error
        }
    }

    private static func guest(in body: JSONMembers) throws(APIError) -> Invitation.Guest {
        guard let name = try body.string("node"), (1...128).contains(name.utf8.count),
            PlainText.oneLine(name) == name
        else { throw failure.with(detail: "node: expected 1 to 128 bytes without control characters") }
        guard let address = try body.string("address"), IPAddress(text: address) != nil else {
            throw failure.with(detail: "address: expected an IP address")
        }
        return Invitation.Guest(name: name, address: address)
    }

    /// Returns a name that no other machine has. Machines from one image often share their host name.
    private func name(
        for guest: Invitation.Guest, mayRename: Bool, running: [Invitation.Guest], in book: InvitationBook
    ) throws(APIError) -> String {
        // A member with the same name and address is the machine itself, which has been reinstalled.
        func isTaken(by others: [Invitation.Guest]) -> Bool {
            guest.name == node.name || others.contains { $0.name == guest.name && $0.address != guest.address }
        }
        guard mayRename else {
            guard isTaken(by: running) else { return guest.name }
            throw APIError(.conflict, "The node name is taken", detail: "a running member is named \(guest.name)")
        }
        guard isTaken(by: running + book.invitations.flatMap(\.guests)) else { return guest.name }
        return guest.name + "-" + String(guest.address.map { $0 == "." || $0 == ":" ? "-" : $0 })
    }
}

import EtcdMessages
import GRPC
import HTTPServer
import JSON
import NIOCore
import NIOPosix
import SwiftProtobuf

/// etcd's JSON gateway, which serves the v3 services at `POST /v3/…`. Bytes are base64, 64-bit numbers are strings, and
/// fields have their protobuf names. `/v3beta/…` is an alias, as in etcd 3.4.
///
/// It converts JSON to protobuf and calls the gRPC methods, whether they are local or proxied.
struct V3Gateway: Sendable {
    /// A gRPC method and the JSON conversions for its request and response.
    private struct Route: Sendable {
        let path: String
        let method: GRPCMethod
        let read: @Sendable ([UInt8]) throws(GRPCStatus) -> ByteBuffer
        let write: @Sendable (ByteBuffer) throws(GRPCStatus) -> [UInt8]
        /// Whether the call can block indefinitely, until another client releases a lock.
        let isBlocking: Bool
    }

    private static let prefixes = ["/v3/", "/v3beta/"]
    private let methods: [String: GRPCMethod]
    private var routes: [String: Route] = [:]

    /// - Parameter grpc: The methods to call.
    init(_ grpc: GRPCRoutes) {
        methods = grpc.methods
        addKeys()
        addCluster()
        addUsers()
        addLocks()
    }

    private mutating func addKeys() {
        add("kv/range", "KV/Range", EtcdRangeRequest.self, EtcdRangeResponse.self)
        add("kv/put", "KV/Put", EtcdPutRequest.self, EtcdPutResponse.self)
        add("kv/deleterange", "KV/DeleteRange", EtcdDeleteRangeRequest.self, EtcdDeleteRangeResponse.self)
        add("kv/txn", "KV/Txn", EtcdTxnRequest.self, EtcdTxnResponse.self)
        add("kv/compaction", "KV/Compact", EtcdCompactionRequest.self, EtcdCompactionResponse.self)
        add("lease/grant", "Lease/LeaseGrant", EtcdLeaseGrantRequest.self, EtcdLeaseGrantResponse.self)
        for prefix in ["lease/", "kv/lease/"] {
            add(prefix + "revoke", "Lease/LeaseRevoke", EtcdLeaseRevokeRequest.self, EtcdLeaseRevokeResponse.self)
            add(
                prefix + "timetolive", "Lease/LeaseTimeToLive", EtcdLeaseTimeToLiveRequest.self,
                EtcdLeaseTimeToLiveResponse.self)
            add(prefix + "leases", "Lease/LeaseLeases", EtcdLeaseLeasesRequest.self, EtcdLeaseLeasesResponse.self)
        }
        add(
            "lease/keepalive", "Lease/LeaseKeepAlive", EtcdLeaseKeepAliveRequest.self, EtcdLeaseKeepAliveResponse.self)
        add("watch", "Watch/Watch", EtcdWatchRequest.self, EtcdWatchResponse.self)
    }

    private mutating func addCluster() {
        add("cluster/member/list", "Cluster/MemberList", EtcdMemberListRequest.self, EtcdMemberListResponse.self)
        add("cluster/member/add", "Cluster/MemberAdd", EtcdMemberAddRequest.self, EtcdMemberAddResponse.self)
        for name in ["Remove", "Update", "Promote"] {
            add(
                "cluster/member/\(name.lowercased())", "Cluster/Member\(name)", EtcdMemberRequest.self,
                EtcdMemberListResponse.self)
        }
        add("maintenance/status", "Maintenance/Status", EtcdStatusRequest.self, EtcdStatusResponse.self)
        add("maintenance/alarm", "Maintenance/Alarm", EtcdAlarmRequest.self, EtcdAlarmResponse.self)
        add("maintenance/defragment", "Maintenance/Defragment", EtcdEmptyRequest.self, EtcdHeaderResponse.self)
        add("maintenance/hash", "Maintenance/Hash", EtcdEmptyRequest.self, EtcdHashResponse.self)
        add("maintenance/snapshot", "Maintenance/Snapshot", EtcdEmptyRequest.self, EtcdSnapshotResponse.self)
        add(
            "maintenance/transfer-leadership", "Maintenance/MoveLeader", EtcdMoveLeaderRequest.self,
            EtcdHeaderResponse.self)
    }

    private mutating func addUsers() {
        add("auth/authenticate", "Auth/Authenticate", EtcdAuthenticateRequest.self, EtcdAuthenticateResponse.self)
        add("auth/status", "Auth/AuthStatus", EtcdAuthStatusRequest.self, EtcdAuthStatusResponse.self)
        add("auth/enable", "Auth/AuthEnable", EtcdEmptyRequest.self, EtcdHeaderResponse.self)
        add("auth/disable", "Auth/AuthDisable", EtcdEmptyRequest.self, EtcdHeaderResponse.self)
        add("auth/user/add", "Auth/UserAdd", EtcdUserAddRequest.self, EtcdHeaderResponse.self)
        add("auth/user/get", "Auth/UserGet", EtcdNameRequest.self, EtcdRolesResponse.self)
        add("auth/user/list", "Auth/UserList", EtcdEmptyRequest.self, EtcdUsersResponse.self)
        add("auth/user/delete", "Auth/UserDelete", EtcdNameRequest.self, EtcdHeaderResponse.self)
        add(
            "auth/user/changepw", "Auth/UserChangePassword", EtcdUserChangePasswordRequest.self,
            EtcdHeaderResponse.self)
        add("auth/user/grant", "Auth/UserGrantRole", EtcdUserGrantRoleRequest.self, EtcdHeaderResponse.self)
        add("auth/user/revoke", "Auth/UserRevokeRole", EtcdUserRevokeRoleRequest.self, EtcdHeaderResponse.self)
        add("auth/role/add", "Auth/RoleAdd", EtcdNameRequest.self, EtcdHeaderResponse.self)
        add("auth/role/get", "Auth/RoleGet", EtcdRoleRequest.self, EtcdRoleGetResponse.self)
        add("auth/role/list", "Auth/RoleList", EtcdEmptyRequest.self, EtcdRolesResponse.self)
        add("auth/role/delete", "Auth/RoleDelete", EtcdRoleRequest.self, EtcdHeaderResponse.self)
        add(
            "auth/role/grant", "Auth/RoleGrantPermission", EtcdRoleGrantPermissionRequest.self,
            EtcdHeaderResponse.self)
        add(
            "auth/role/revoke", "Auth/RoleRevokePermission", EtcdRoleRevokePermissionRequest.self,
            EtcdHeaderResponse.self)
    }

    private mutating func addLocks() {
        let (lock, election) = ("v3lockpb.Lock", "v3electionpb.Election")
        add("lock/lock", "Lock", of: lock, EtcdLockRequest.self, EtcdLockResponse.self, isBlocking: true)
        add("lock/unlock", "Unlock", of: lock, EtcdKeyRequest.self, EtcdHeaderResponse.self)
        add(
            "election/campaign", "Campaign", of: election, EtcdCampaignRequest.self, EtcdCampaignResponse.self,
            isBlocking: true)
        add("election/proclaim", "Proclaim", of: election, EtcdProclaimRequest.self, EtcdHeaderResponse.self)
        add("election/leader", "Leader", of: election, EtcdLeaderRequest.self, EtcdLeaderResponse.self)
        add("election/observe", "Observe", of: election, EtcdLeaderRequest.self, EtcdLeaderResponse.self)
        // A resign request contains only the leader, so `EtcdProclaimRequest` can decode it.
        add("election/resign", "Resign", of: election, EtcdProclaimRequest.self, EtcdHeaderResponse.self)
    }

    private mutating func add<Request: Message, Response: Message>(
        _ path: String, _ name: String, _ request: Request.Type, _ response: Response.Type
    ) {
        let parts = name.split(separator: "/")
        guard let service = parts.first, let method = parts.last else { return }
        add(path, String(method), of: "etcdserverpb.\(service)", request, response)
    }

    private mutating func add<Request: Message, Response: Message>(
        _ path: String, _ name: String, of service: String, _ request: Request.Type, _ response: Response.Type,
        isBlocking: Bool = false
    ) {
        let grpcPath = "/\(service)/\(name)"
        guard let method = methods[grpcPath] else { return }
        routes[path] = Route(
            path: grpcPath, method: method,
            read: { json throws(GRPCStatus) in try Messages.write(try GatewayJSON.read(json) as Request) },
            write: { bytes throws(GRPCStatus) in try GatewayJSON.write(try Messages.read(bytes) as Response) },
            isBlocking: isBlocking)
    }

    /// Whether a path belongs to the gateway.
    static func serves(_ path: [UInt8]) -> Bool { prefixes.contains { path.starts(with: $0.utf8) } }

    /// Handles a gateway request.
    ///
    /// - Parameters:
    ///   - metadata: The call's metadata, with lowercase names.
    ///   - arrival: The local address of the request's connection, or nil if unknown.
    func respond(
        _ path: String, method: String, body: [UInt8], metadata: [(name: String, value: String)] = [],
        arrival: EtcdAddress? = nil
    ) -> PendingEtcdResponse {
        guard let route = route(at: path) else { return .now(.plain(404, "Not Found")) }
        guard method == "POST" else { return .now(.plain(405, "Method Not Allowed")) }
        do throws(GRPCStatus) {
            let call = GRPCCall(
                path: route.path, metadata: metadata, peer: "gateway", arrival: arrival?.socketAddress)
            return try run(route, try route.read(body), call)
        } catch {
            return .now(Self.failed(error))
        }
    }

    /// The 503 for a path whose method cannot run because the node lacks data. A stream would report it too late.
    func refusal(of path: String, by gate: CompletenessGate) -> EtcdResponse? {
        guard gate.isLoading || gate.lacksEntries, let route = route(at: path),
            let status = gate.refusal(of: route.path)
        else { return nil }
        var response = Self.failed(status)
        response.fields.append((.retryAfter, "1"))
        return response
    }

    private func route(at path: String) -> Route? {
        Self.prefixes.first { path.hasPrefix($0) }.flatMap { routes[String(path.dropFirst($0.count))] }
    }

    private func run(_ route: Route, _ request: ByteBuffer, _ call: GRPCCall) throws(GRPCStatus) -> PendingEtcdResponse
    {
        switch route.method {
        case .immediate(let handle):
            return .now(try Self.successResponse(route, try handle(request, call)))
        case .immediateOrLater(let handle):
            let result = try handle(request, call)
            if case .now(let bytes) = result { return .now(try Self.successResponse(route, bytes)) }
            return .later { await Self.respond(route, result.bytes) }
        case .unary(let handle):
            let work: @Sendable () async -> EtcdResponse = {
                await Self.respond(route) { () throws(GRPCStatus) in try await handle(request, call) }
            }
            return route.isBlocking ? .longPoll(work) : .later(work)
        case .streaming(let make):
            var response = EtcdResponse(status: 200, contentType: .json)
            response.events = GatewayStream.start(request, write: route.write) { stream throws(GRPCStatus) in
                try make(stream, call)
            }
            return .now(response)
        }
    }

    private static func successResponse(_ route: Route, _ bytes: ByteBuffer) throws(GRPCStatus) -> EtcdResponse {
        EtcdResponse(status: 200, contentType: .json, body: try route.write(bytes))
    }

    private static func respond(
        _ route: Route, _ body: () async throws(GRPCStatus) -> ByteBuffer
    ) async -> EtcdResponse {
        do throws(GRPCStatus) {
            return try successResponse(route, try await body())
        } catch {
            return failed(error)
        }
    }

    private static func failed(_ status: GRPCStatus) -> EtcdResponse {
        EtcdResponse(status: status.gatewayStatus, contentType: .json, body: GatewayJSON.error(status))
    }
}

/// The gateway's JSON encoding of messages.
enum GatewayJSON {
    static func read<Content: Message>(_ json: [UInt8]) throws(GRPCStatus) -> Content {
        // An empty body is an empty message.
        guard !json.isEmpty else { return Content() }
        var options = JSONDecodingOptions()
        options.ignoreUnknownFields = true
        do {
            return try Content(jsonUTF8Bytes: json, options: options)
        } catch {
            throw GRPCStatus(.invalidArgument, "regdns: invalid request body: \(error)")
        }
    }

    static func write(_ message: some Message) throws(GRPCStatus) -> [UInt8] {
        var options = JSONEncodingOptions()
        options.preserveProtoFieldNames = true
        do {
            return try message.jsonUTF8Bytes(options: options)
        } catch {
            throw GRPCStatus(.internalError, "regdns: cannot encode the response as JSON: \(error)")
        }
    }

    /// Wraps one message of a stream as a line.
    static func result(_ message: [UInt8]) -> [UInt8] { Array("{\"result\":".utf8) + message + Array("}\n".utf8) }

    static func error(_ status: GRPCStatus) -> [UInt8] {
        JSONWriter.etcdObject { json in
            json.member("error", status.message)
            json.member("message", status.message)
            json.member("code", Int64(status.code.rawValue))
        }
    }
}

extension GRPCStatus {
    /// The HTTP status that etcd 3.4's gateway (grpc-gateway 1.9) uses for this code.
    var gatewayStatus: Int {
        switch code {
        case .ok: 200
        case .cancelled: 408
        case .invalidArgument, .outOfRange: 400
        case .deadlineExceeded: 504
        case .notFound: 404
        case .alreadyExists, .aborted: 409
        case .permissionDenied: 403
        case .unauthenticated: 401
        case .resourceExhausted: 429
        case .failedPrecondition: 412
        case .unimplemented: 501
        case .unavailable: 503
        case .unknown, .internalError, .dataLoss: 500
        }
    }
}

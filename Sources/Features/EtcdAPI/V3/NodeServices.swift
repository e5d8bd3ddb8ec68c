import EtcdMessages
import GRPC
import RegistryStore

/// The supported parts of etcd's `Cluster`, `Maintenance` and `Auth` services and of gRPC's health service. The node
/// presents itself as a single-member cluster.
struct NodeServices: Sendable {
    let context: V3Context
    let urls: ClientURLs
    /// The reported size of an empty store. It is not zero because tools divide by it.
    private static let emptyBytes = 4096

    /// - Parameter arrival: The local address of the call's connection, or nil if unknown.
    func memberList(
        _ request: EtcdMemberListRequest, arrival: EtcdAddress?
    ) throws(GRPCStatus) -> EtcdMemberListResponse {
        var member = EtcdMember()
        member.id = context.memberID
        member.name = context.registry.node
        member.clientUrls = urls.reachable(from: arrival)
        var response = EtcdMemberListResponse()
        response.header = context.localHeader()
        response.members = [member]
        return response
    }

    func status(_ request: EtcdStatusRequest) throws(GRPCStatus) -> EtcdStatusResponse {
        let counts = context.registry.counts()
        let size = Int64(Self.emptyBytes &+ counts.entryBytes &+ counts.feedBytes)
        var response = EtcdStatusResponse()
        response.header = context.header(counts.revision)
        response.version = EtcdHTTPHandler.version
        response.dbSize = size
        response.dbSizeInUse = size
        response.leader = context.memberID
        response.raftIndex = UInt64(max(0, response.header.revision))
        response.raftAppliedIndex = response.raftIndex
        response.raftTerm = V3Context.raftTerm
        return response
    }

    /// There are never any alarms to list or disarm, and activating one fails.
    func alarm(_ request: EtcdAlarmRequest) throws(GRPCStatus) -> EtcdAlarmResponse {
        guard request.action != .activate else {
            throw GRPCStatus(.failedPrecondition, "regdns: alarms need --store etcd")
        }
        var response = EtcdAlarmResponse()
        response.header = context.header()
        return response
    }

    /// Does nothing, because deleted keys leave no space to reclaim.
    func defragment(_ request: EtcdEmptyRequest) throws(GRPCStatus) -> EtcdHeaderResponse { EtcdHeaderResponse() }

    func authenticate(_ request: EtcdAuthenticateRequest) throws(GRPCStatus) -> EtcdAuthenticateResponse {
        throw .authenticationOff
    }

    func authStatus(_ request: EtcdAuthStatusRequest) throws(GRPCStatus) -> EtcdAuthStatusResponse {
        var response = EtcdAuthStatusResponse()
        response.header = context.header()
        return response
    }

    /// Does nothing, because etcd authentication is already disabled.
    func authDisable(_ request: EtcdEmptyRequest) throws(GRPCStatus) -> EtcdHeaderResponse {
        var response = EtcdHeaderResponse()
        response.header = context.header()
        return response
    }

    func userList(_ request: EtcdEmptyRequest) throws(GRPCStatus) -> EtcdUsersResponse {
        var response = EtcdUsersResponse()
        response.header = context.header()
        return response
    }

    func roleList(_ request: EtcdEmptyRequest) throws(GRPCStatus) -> EtcdRolesResponse {
        var response = EtcdRolesResponse()
        response.header = context.header()
        return response
    }

    func health(_ request: EtcdHealthCheckRequest) throws(GRPCStatus) -> EtcdHealthCheckResponse {
        var response = EtcdHealthCheckResponse()
        response.status = .serving
        return response
    }

    // MARK: Unsupported methods

    private static let membersFixed = GRPCStatus(
        .failedPrecondition, "regdns: the etcd API cannot change cluster membership; use --join")
    private static let noLeader = GRPCStatus(
        .failedPrecondition, "regdns: nodes do not elect a leader; this call needs --store etcd")
    private static let noUsers = GRPCStatus(
        .failedPrecondition, "regdns: the etcd API cannot manage users or roles; use --users-file or --store etcd")
    private static let noSnapshots = GRPCStatus(
        .unimplemented,
        "regdns: etcd snapshots are not supported; use 'regdns backup FILE'")
    /// etcd before 3.7 returns the same code, which tells clients to fall back to `Range`.
    private static let noRangeStream = GRPCStatus(
        .unimplemented, "regdns: RangeStream needs --store etcd with etcd 3.7 or newer; use Range with a limit")
    private static let hashesDiffer = GRPCStatus(
        .failedPrecondition,
        "regdns: revisions are local to each node, so hashes are not comparable; compare nodes with "
            + "GET /api/v1/cluster/sync")

    /// Methods of a service, and the status that they fail with.
    typealias UnsupportedMethods = (service: String, methods: [String], status: GRPCStatus)

    /// The methods that are recognized but never supported.
    static let refused: [UnsupportedMethods] = [
        ("etcdserverpb.KV", ["RangeStream"], noRangeStream),
        ("etcdserverpb.Cluster", ["MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote"], membersFixed),
        ("etcdserverpb.Maintenance", ["MoveLeader", "Downgrade"], noLeader),
        ("etcdserverpb.Maintenance", ["Snapshot"], noSnapshots),
        ("etcdserverpb.Auth", ["AuthEnable", "UserAdd", "RoleAdd"], noUsers),
        // These refer to an existing user or role, and there are none.
        (
            "etcdserverpb.Auth",
            ["UserGet", "UserDelete", "UserChangePassword", "UserGrantRole", "UserRevokeRole"], .userNotFound
        ),
        (
            "etcdserverpb.Auth", ["RoleGet", "RoleDelete", "RoleGrantPermission", "RoleRevokePermission"],
            .roleNotFound
        ),
    ]

    /// The methods that are rejected in a gossip cluster.
    static let refusedWithGossip: [UnsupportedMethods] = [
        ("v3lockpb.Lock", ["Lock", "Unlock"], .locksRefused),
        ("v3electionpb.Election", ["Campaign", "Proclaim", "Leader", "Observe", "Resign"], .locksRefused),
        ("etcdserverpb.Maintenance", ["Hash", "HashKV"], hashesDiffer),
    ]
}

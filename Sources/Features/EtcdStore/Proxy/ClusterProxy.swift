import EtcdMessages
import GRPC
import Metrics
import NIOCore
import RegistryStore

/// Proxies the v3 services to the etcd cluster. Requests, responses and errors pass through unchanged.
///
/// Calls are never served from this node's mirror, so revisions, leases, transactions and locks are the cluster's own.
/// While no member is reachable, calls fail with `Unavailable`.
///
/// The client's own token is forwarded. The store's credentials are never used, because every client of this port would
/// then have this node's permissions.
struct ClusterProxy: Sendable {
    let link: ProxyLink
    let write: ProxiedWrite
    let counters: StoreCounters
    /// Waits, with a timeout, until the mirror reaches a revision.
    let show: @Sendable (Int64) async -> Void

    /// The client metadata that is forwarded to etcd.
    private static let passedFields = ["token", "authorization", "hasleader", "client-api-version"]

    /// The unary methods, by service. The cluster rejects any that it does not implement.
    private static let unary: [String: [String]] = [
        "etcdserverpb.KV": ["Range", "Put", "DeleteRange", "Txn", "Compact"],
        "etcdserverpb.Lease": ["LeaseGrant", "LeaseRevoke", "LeaseTimeToLive", "LeaseLeases"],
        "etcdserverpb.Cluster": ["MemberAdd", "MemberRemove", "MemberUpdate", "MemberList", "MemberPromote"],
        "etcdserverpb.Maintenance": [
            "Alarm", "Status", "Defragment", "Hash", "HashKV", "MoveLeader", "Downgrade",
        ],
        "etcdserverpb.Auth": [
            "AuthEnable", "AuthDisable", "AuthStatus", "Authenticate", "UserAdd", "UserGet", "UserList", "UserDelete",
            "UserChangePassword", "UserGrantRole", "UserRevokeRole", "RoleAdd", "RoleGet", "RoleList", "RoleDelete",
            "RoleGrantPermission", "RoleRevokePermission",
        ],
        "v3lockpb.Lock": ["Lock", "Unlock"],
        "v3electionpb.Election": ["Campaign", "Proclaim", "Leader", "Resign"],
    ]

    /// The streaming methods, by service.
    private static let streaming: [String: [String]] = [
        "etcdserverpb.KV": ["RangeStream"], "etcdserverpb.Watch": ["Watch"], "etcdserverpb.Lease": ["LeaseKeepAlive"],
        "etcdserverpb.Maintenance": ["Snapshot"], "v3electionpb.Election": ["Observe"],
    ]

    var routes: GRPCRoutes {
        var routes = GRPCRoutes()
        for (service, methods) in Self.unary {
            for method in methods {
                routes.add(service: service, method, .unary(answer))
            }
        }
        for (service, methods) in Self.streaming {
            for method in methods {
                routes.add(
                    service: service, method,
                    .streaming { stream, call throws(GRPCStatus) in
                        ProxyStream(stream, counters: counters, open: open(call))
                    })
            }
        }
        // The health check reports on this node, not on the cluster.
        routes.add(
            service: "grpc.health.v1.Health", "Check",
            .immediate { _, _ throws(GRPCStatus) in
                var response = EtcdHealthCheckResponse()
                response.status = .serving
                return try ClusterConnection.bytes(of: response)
            })
        return routes
    }

    private static func metadata(of call: GRPCCall) -> [(String, String)] {
        passedFields.compactMap { name in call.metadata(name).map { (name, $0) } }
    }

    private func answer(_ request: ByteBuffer, _ call: GRPCCall) async throws(GRPCStatus) -> ByteBuffer {
        counters.proxiedCalls.count()
        let effect = write.begin(call.path, request)
        let answer = try await pass(request, call)
        if let revision = effect?(answer) { await show(revision) }
        return answer
    }

    private func pass(_ request: ByteBuffer, _ call: GRPCCall) async throws(GRPCStatus) -> ByteBuffer {
        var client: GRPCClient?
        do throws(GRPCStatus) {
            let connected = try await link.client()
            client = connected
            return try await connected.unary(
                call.path, request, metadata: Self.metadata(of: call), timeout: call.timeout)
        } catch {
            if error.code == .unavailable {
                counters.proxyFailures.count()
                if let client { await link.suspect(client) }
            }
            throw error
        }
    }

    private func open(_ call: GRPCCall) -> @Sendable () async throws(GRPCStatus) -> GRPCClientStream {
        { () async throws(GRPCStatus) in
            counters.proxiedStreams.count()
            return try await link.client().stream(
                call.path, metadata: Self.metadata(of: call), timeout: call.timeout)
        }
    }
}

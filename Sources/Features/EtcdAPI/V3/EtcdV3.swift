import EtcdMessages
package import GRPC
import NIOCore
import RegistryStore
import SwiftProtobuf

/// etcd's v3 services on top of the registry, used by both the gRPC server and the JSON gateway.
///
/// The services are plain values with one function per method, and `routes` exposes them as gRPC methods. Calls run on
/// the connection's event loop. Each event loop has one `WatchHub` for its watches.
package struct EtcdV3: Sendable {
    let context: V3Context
    let kv: KVService
    let lease: LeaseService
    let node: NodeServices
    let watch: WatchService
    let lock: LockService
    let election: ElectionService

    /// - Parameters:
    ///   - keyspace: The keys to serve, shared with the v2 API.
    ///   - advertised: The client URLs to advertise. If empty, they are derived from the connection.
    ///   - etcdAddresses: The etcd port's addresses, for the member list. May be empty.
    package init(
        keyspace: Keyspace, configuration: EtcdV3Configuration = .init(), advertised: [String] = [],
        etcdAddresses: @escaping @Sendable () -> [EtcdAddress] = { [] }
    ) {
        self.init(
            keyspace: keyspace, configuration: configuration,
            urls: ClientURLs(advertised: advertised, listening: etcdAddresses))
    }

    init(keyspace: Keyspace, configuration: EtcdV3Configuration, urls: ClientURLs) {
        context = V3Context(keyspace: keyspace, configuration: configuration)
        kv = KVService(context: context)
        lease = LeaseService(context: context)
        node = NodeServices(context: context, urls: urls)
        watch = WatchService(context: context)
        let queue = KeyQueue(kv: kv, lease: lease, watch: watch)
        lock = LockService(queue: queue)
        election = ElectionService(queue: queue)
    }

    /// A snapshot of the services' counters.
    package var counters: EtcdV3Counters { context.metrics.snapshot }

    /// All gRPC methods, including those that always fail.
    package var routes: GRPCRoutes {
        var routes = GRPCRoutes()
        let (kv, lease, watch, context) = (kv, lease, watch, context)
        routes.add(service: "etcdserverpb.KV", "Range", kv.rangeMethod)
        routes.add(service: "etcdserverpb.KV", "Put", kv.putMethod)
        routes.add(service: "etcdserverpb.KV", "DeleteRange", kv.deleteRangeMethod)
        routes.add(service: "etcdserverpb.KV", "Txn", kv.txnMethod)
        routes.add(service: "etcdserverpb.KV", "Compact", .synchronous(kv.compact))
        routes.add(
            service: "etcdserverpb.Lease", "LeaseGrant",
            context.durably { buffer, _ throws(GRPCStatus) in
                try Messages.write(try lease.grant(try Messages.read(buffer)))
            })
        routes.add(service: "etcdserverpb.Lease", "LeaseRevoke", lease.revokeMethod)
        routes.add(service: "etcdserverpb.Lease", "LeaseTimeToLive", lease.timeToLiveMethod)
        routes.add(service: "etcdserverpb.Lease", "LeaseLeases", lease.leasesMethod)
        routes.add(
            service: "etcdserverpb.Lease", "LeaseKeepAlive",
            .streaming { stream, _ throws(GRPCStatus) in
                KeepAliveStream(stream: stream, service: lease)
            })
        routes.add(
            service: "etcdserverpb.Watch", "Watch",
            .streaming { stream, _ throws(GRPCStatus) in
                WatchStream(stream: stream, hub: watch.hub(on: stream.eventLoop), context: context)
            })
        addNode(to: &routes)
        addSingleNodeMethods(to: &routes)
        return routes
    }

    /// Returns the same methods as `routes`, all failing with `status`.
    func routes(refusedWith status: GRPCStatus) -> GRPCRoutes {
        var refused = GRPCRoutes()
        for path in routes.methods.keys {
            let parts = path.split(separator: "/")
            guard let service = parts.first, let method = parts.last else { continue }
            refused.add(
                service: String(service), String(method), .immediate { _, _ throws(GRPCStatus) in throw status })
        }
        return refused
    }

    private func addNode(to routes: inout GRPCRoutes) {
        let node = node
        routes.add(
            service: "etcdserverpb.Cluster", "MemberList",
            .immediate { buffer, call throws(GRPCStatus) in
                try Messages.write(try node.memberList(try Messages.read(buffer), arrival: EtcdAddress(call.arrival)))
            })
        routes.add(service: "etcdserverpb.Maintenance", "Status", .synchronous(node.status))
        routes.add(service: "etcdserverpb.Maintenance", "Alarm", .synchronous(node.alarm))
        routes.add(service: "etcdserverpb.Maintenance", "Defragment", .synchronous(node.defragment))
        routes.add(service: "etcdserverpb.Auth", "Authenticate", .synchronous(node.authenticate))
        routes.add(service: "etcdserverpb.Auth", "AuthStatus", .synchronous(node.authStatus))
        routes.add(service: "etcdserverpb.Auth", "AuthDisable", .synchronous(node.authDisable))
        routes.add(service: "etcdserverpb.Auth", "UserList", .synchronous(node.userList))
        routes.add(service: "etcdserverpb.Auth", "RoleList", .synchronous(node.roleList))
        routes.add(service: "grpc.health.v1.Health", "Check", .synchronous(node.health))
        addFailingRoutes(NodeServices.refused, in: &routes)
    }

    private func addFailingRoutes(_ unsupported: [NodeServices.UnsupportedMethods], in routes: inout GRPCRoutes) {
        for (service, methods, status) in unsupported {
            for method in methods {
                routes.add(service: service, method, .immediate { _, _ throws(GRPCStatus) in throw status })
            }
        }
    }

    /// Adds the lock, election and hash methods, which work only on a single node and are rejected in a gossip cluster.
    private func addSingleNodeMethods(to routes: inout GRPCRoutes) {
        guard !context.configuration.isGossipEnabled else {
            return addFailingRoutes(NodeServices.refusedWithGossip, in: &routes)
        }
        let hash = KeyspaceHash(context: context)
        routes.add(service: "etcdserverpb.Maintenance", "Hash", .asynchronous(hash.ofAll))
        routes.add(service: "etcdserverpb.Maintenance", "HashKV", .asynchronous(hash.upToRevision))
        let (lock, election, watch, context) = (lock, election, watch, context)
        routes.add(service: "v3lockpb.Lock", "Lock", .lockOrElection(lock.lock))
        routes.add(service: "v3lockpb.Lock", "Unlock", .lockOrElection(lock.unlock))
        routes.add(service: "v3electionpb.Election", "Campaign", .lockOrElection(election.campaign))
        routes.add(service: "v3electionpb.Election", "Proclaim", .lockOrElection(election.proclaim))
        routes.add(service: "v3electionpb.Election", "Leader", .lockOrElection(election.leader))
        routes.add(service: "v3electionpb.Election", "Resign", .lockOrElection(election.resign))
        routes.add(
            service: "v3electionpb.Election", "Observe",
            .streaming { stream, _ throws(GRPCStatus) in
                ObserveStream(stream: stream, queue: election.queue) { inner in
                    WatchStream(stream: inner, hub: watch.hub(on: inner.eventLoop), context: context)
                }
            })
    }
}

extension GRPCMethod {
    /// Wraps a synchronous function of protobuf messages.
    fileprivate static func synchronous<Request: Message, Response: Message>(
        _ body: @escaping @Sendable (Request) throws(GRPCStatus) -> Response
    ) -> GRPCMethod {
        .immediate { buffer, _ throws(GRPCStatus) in try Messages.write(try body(try Messages.read(buffer))) }
    }

    /// Wraps an asynchronous function of protobuf messages.
    fileprivate static func asynchronous<Request: Message, Response: Message>(
        _ body: @escaping @Sendable (Request) async throws(GRPCStatus) -> Response
    ) -> GRPCMethod {
        .unary { buffer, _ async throws(GRPCStatus) in
            try Messages.write(try await body(try Messages.read(buffer)))
        }
    }

    /// Wraps a method of the Lock or Election service. In etcd these services are clients of the KV service and report
    /// its errors with the code `Unknown`.
    fileprivate static func lockOrElection<Request: Message, Response: Message>(
        _ body: @escaping @Sendable (Request) async throws(GRPCStatus) -> Response
    ) -> GRPCMethod {
        .asynchronous { (request: Request) async throws(GRPCStatus) -> Response in
            do throws(GRPCStatus) {
                return try await body(request)
            } catch {
                throw error.message.hasPrefix("etcdserver: ") ? GRPCStatus(.unknown, error.message) : error
            }
        }
    }
}

/// Encodes and decodes protobuf messages.
enum Messages {
    /// Decodes a message. Throws the same status as grpc-go for malformed bytes.
    static func read<Content: Message>(_ buffer: ByteBuffer) throws(GRPCStatus) -> Content {
        if Content.self == EtcdTxnRequest.self { try TxnCheck.checkSize(ofEncoded: buffer) }
        do {
            return try Content(serializedBytes: Array(buffer.readableBytesView))
        } catch {
            throw GRPCStatus(.internalError, "grpc: error unmarshalling request: \(error)")
        }
    }

    static func write(_ message: some Message) throws(GRPCStatus) -> ByteBuffer {
        do {
            let bytes: [UInt8] = try message.serializedBytes()
            return ByteBuffer(bytes: bytes)
        } catch {
            throw GRPCStatus(.internalError, "grpc: error while marshaling: \(error)")
        }
    }
}

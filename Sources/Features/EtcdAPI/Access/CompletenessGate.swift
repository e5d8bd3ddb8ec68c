import APISupport
import EtcdMessages
import GRPC
import HTTPServer
import NIOCore
import RegistryStore

/// Rejects the etcd calls that a node cannot respond to correctly because it lacks data.
///
/// While the node is loading, only calls about the node itself work: status, members, authentication and health. After
/// it has refused entries, calls for a key or a lease that it has work too. Before it has synced with a peer, only
/// reads that find nothing fail.
struct CompletenessGate: Sendable {
    private let completeness: Completeness
    /// Whether an external cluster serves v3, with all of its data.
    private let isProxy: Bool

    init(_ completeness: Completeness, isProxy: Bool) {
        self.completeness = completeness
        self.isProxy = isProxy
    }

    var isLoading: Bool { completeness.has(.loading) }
    var lacksEntries: Bool { completeness.missingEntries != nil }

    // MARK: v2

    static func v2Response(_ gap: Completeness.Gap) -> EtcdResponse {
        let error = V2Error(.overloaded, cause: gap.explanation)
        return EtcdResponse(
            status: error.httpStatus, contentType: .json, fields: [(.retryAfter, "1")], body: error.json)
    }

    /// Runs a request for keys, and withholds a directory listing, a watch or a 404 that may be wrong.
    func respond(toV2 method: RequestMethod, _ respond: () -> PendingEtcdResponse) -> PendingEtcdResponse {
        if let gap = completeness.gap(blockingList: false, isDelete: method == .delete) {
            return .now(Self.v2Response(gap))
        }
        let isRead = method == .get || method == .head
        let missing: Completeness.Gap? = completeness.missingEntries
        guard let gap = missing ?? (isRead ? completeness.missingConfirmation : nil) else { return respond() }
        return respond().map { response in
            // JSON escapes the quotes in keys and values, so this matches only the field.
            func has(_ field: String) -> Bool { response.body.firstRange(of: Array(field.utf8)) != nil }
            let isList: Bool = isRead && has(#""dir":true"#)
            let isWithheld: Bool =
                missing != nil
                ? response.events != nil || isList : isList && has(#""action":"get""#) && !has(#""nodes":"#)
            guard response.status == 404 || isWithheld else { return response }
            response.events?.cancel()
            return Self.v2Response(gap)
        }
    }

    // MARK: v3

    private static let operationalPrefixes = [
        "/etcdserverpb.Cluster/", "/etcdserverpb.Auth/", "/etcdserverpb.Maintenance/Status",
        "/etcdserverpb.Maintenance/Alarm",
    ]
    private static let healthCheck = "/grpc.health.v1.Health/Check"
    private static let range = "/etcdserverpb.KV/Range"
    private static let transaction = "/etcdserverpb.KV/Txn"
    private static let keepAlive = "/etcdserverpb.Lease/LeaseKeepAlive"
    private static let deletes: Set = ["/etcdserverpb.KV/DeleteRange", "/etcdserverpb.Lease/LeaseRevoke"]
    /// The methods that can work with part of the data. Every other one counts as a list.
    private static let partial = deletes.union([
        range, keepAlive, "/etcdserverpb.KV/Put", "/etcdserverpb.Lease/LeaseGrant", "/v3lockpb.Lock/Unlock",
        "/v3electionpb.Election/Resign",
    ])

    private static func needsState(_ path: String) -> Bool {
        path != healthCheck && !operationalPrefixes.contains { path.hasPrefix($0) }
    }

    private static func status(_ gap: Completeness.Gap) -> GRPCStatus {
        GRPCStatus(.unavailable, "regdns: \(gap.explanation)")
    }

    /// Returns why the gRPC method at this path cannot run now, or nil if it can.
    func refusal(of path: String) -> GRPCStatus? {
        guard isLoading || lacksEntries, Self.needsState(path) else { return nil }
        let isList = !isProxy && !Self.partial.contains(path)
        return completeness.gap(blockingList: isList, isDelete: Self.deletes.contains(path)).map(Self.status)
    }

    /// Wraps the methods so that they fail with `Unavailable` if necessary. The health check reports `NOT_SERVING`.
    func gating(_ open: GRPCRoutes) -> GRPCRoutes {
        var routes = open
        for (path, method) in open.methods {
            let names = path.split(separator: "/").map(String.init)
            guard names.count == 2 else { continue }
            if Self.needsState(path) {
                routes.add(service: names[0], names[1], gating(method, at: path))
            } else if path == Self.healthCheck, case .immediate(let check) = method {
                routes.add(
                    service: names[0], names[1],
                    .immediate { request, call throws(GRPCStatus) in
                        guard isLoading || lacksEntries else { return try check(request, call) }
                        var response = EtcdHealthCheckResponse()
                        response.status = .notServing
                        return try Messages.write(response)
                    })
            }
        }
        return routes
    }

    private func gating(_ method: GRPCMethod, at path: String) -> GRPCMethod {
        switch method {
        case .immediate(let handle):
            .immediateOrLater { request, call throws(GRPCStatus) in
                try run(path, request) { () throws(GRPCStatus) in .now(try handle(request, call)) }
            }
        case .immediateOrLater(let handle):
            .immediateOrLater { request, call throws(GRPCStatus) in
                try run(path, request) { () throws(GRPCStatus) in try handle(request, call) }
            }
        case .unary(let handle):
            .unary { request, call async throws(GRPCStatus) in
                try await run(path, request) { .later { () throws(GRPCStatus) in try await handle(request, call) } }
                    .bytes()
            }
        case .streaming(let open):
            .streaming { stream, call throws(GRPCStatus) in
                if let status = refusal(of: path) { throw status }
                return try open(isProxy ? stream : GatedStream(stream, self, isKeepAlive: path == Self.keepAlive), call)
            }
        }
    }

    /// Runs a unary call. If entries are missing, it withholds a range and the claim that a key or a lease is missing.
    private func run(
        _ path: String, _ request: ByteBuffer, _ begin: () throws(GRPCStatus) -> GRPCResponse
    ) throws(GRPCStatus) -> GRPCResponse {
        if let status = refusal(of: path) { throw status }
        let missing: Completeness.Gap? = completeness.missingEntries
        let mayRead: Bool = path == Self.range || path == Self.transaction
        guard let gap = missing ?? (mayRead ? completeness.missingConfirmation : nil), !isProxy else {
            return try begin()
        }
        let refusal = Self.status(gap)
        if path == Self.range {
            let range: EtcdRangeRequest = try Messages.read(request)
            if missing != nil, !range.rangeEnd.isEmpty { throw refusal }
            // `etcdctl endpoint health` reads this key, and an unconfirmed node is ready.
            if missing == nil, range.rangeEnd.isEmpty, range.key.elementsEqual("health".utf8) { return try begin() }
        }
        let result = Result(catching: begin)
        return .later { () throws(GRPCStatus) in
            let response: ByteBuffer
            do throws(GRPCStatus) {
                response = try await result.get().bytes()
            } catch {
                throw error.code == .notFound && missing != nil ? refusal : error
            }
            if mayRead, try Self.findsNothing(response, at: path) { throw refusal }
            return response
        }
    }

    /// Whether a response only has ranges, one of which is empty.
    private static func findsNothing(_ response: ByteBuffer, at path: String) throws(GRPCStatus) -> Bool {
        guard path == transaction else { return (try Messages.read(response) as EtcdRangeResponse).count == 0 }
        let operations: [EtcdResponseOp] = (try Messages.read(response) as EtcdTxnResponse).responses
        let counts: [Int64] = operations.compactMap {
            if case .responseRange(let range)? = $0.response { range.count } else { nil }
        }
        return counts.count == operations.count && counts.contains(0)
    }

    /// Ends a watch at its next message once entries are missing, and a keep-alive stream before it reports a lease as
    /// expired.
    private final class GatedStream: GRPCServerStream {
        private let inner: any GRPCServerStream
        private let gate: CompletenessGate
        private let isKeepAlive: Bool
        private var isCut = false

        init(_ inner: any GRPCServerStream, _ gate: CompletenessGate, isKeepAlive: Bool) {
            self.inner = inner
            self.gate = gate
            self.isKeepAlive = isKeepAlive
        }

        var eventLoop: any EventLoop { inner.eventLoop }
        var isWritable: Bool { inner.isWritable }

        func send(_ message: ByteBuffer) {
            guard !isCut else { return }
            guard let gap = gate.completeness.missingEntries, !isRenewal(message) else { return inner.send(message) }
            isCut = true
            // Finish later, because the handler is still on the call stack.
            let stream = NIOLoopBound(inner, eventLoop: eventLoop)
            eventLoop.execute { stream.value.finish(CompletenessGate.status(gap)) }
        }

        func send(_ messages: [ByteBuffer]) {
            guard gate.lacksEntries || isCut else { return inner.send(messages) }
            for message in messages { send(message) }
        }

        func flush() { inner.flush() }
        func finish(_ status: GRPCStatus) { if !isCut { inner.finish(status) } }

        private func isRenewal(_ message: ByteBuffer) -> Bool {
            isKeepAlive && (try? Messages.read(message) as EtcdLeaseKeepAliveResponse)?.ttl ?? 0 > 0
        }
    }
}

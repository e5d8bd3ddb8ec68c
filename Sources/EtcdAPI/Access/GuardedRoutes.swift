import EtcdMessages
import GRPC
import NIOCore
import RegistryStore

/// The methods of v3 behind a gate: each asks who calls before it does anything.
struct GuardedRoutes: Sendable {
    let gate: any EtcdGate
    /// Of the port's own keys; nil when another store has them.
    let context: V3Context?
    let doors: TenantDoors
    /// Where a cluster that answers v3 keeps the keys of other tenants: it shows everybody all that it has.
    var othersKeys: KeyRange?

    func guarding(_ open: GRPCRoutes) -> GRPCRoutes {
        var routes = GRPCRoutes()
        for (path, method) in open.methods {
            let names = path.split(separator: "/")
            guard names.count == 2 else { continue }
            routes.add(service: String(names[0]), String(names[1]), guarded(method, names[0], names[1]))
        }
        addUsers(to: &routes, open.methods["/etcdserverpb.Auth/AuthStatus"])
        return routes
    }

    private func guarded(_ method: GRPCMethod, _ service: Substring, _ name: Substring) -> GRPCMethod {
        let need = EtcdNeed(service: service, method: name)
        if case .nobody = need { return method }
        let path = "/\(service)/\(name)"
        switch method {
        case .immediate, .immediateOrLater:
            return .immediateOrLater { request, call throws(GRPCStatus) in
                let caller = try caller(of: call, need)
                try caller.rights?.check(name, request)
                return try Self.begin(caller.method(path, method), request, admitted(call), caller.door)
            }
        case .unary:
            return .unary { request, call async throws(GRPCStatus) in
                let caller = try caller(of: call, need)
                try caller.rights?.check(name, request)
                return try await Self.begin(caller.method(path, method), request, admitted(call), caller.door).bytes()
            }
        case .streaming:
            return .streaming { stream, call throws(GRPCStatus) in
                let caller = try caller(of: call, need)
                // Before anything begins, which would not hear that the call has ended. A lease is kept alive by who
                // knows its number.
                guard caller.rights == nil || name == "Watch" || name == "LeaseKeepAlive" else {
                    throw .permissionDenied
                }
                var handler = try Self.open(caller.method(path, method), stream, admitted(call))
                if let door = caller.door { handler = TenantStream(handler, door) }
                guard let rights = caller.rights, name == "Watch" else { return handler }
                return GuardedWatch(handler, on: stream, rights)
            }
        }
    }

    /// A call as who answers it gets it. Its credentials are for this node: a cluster knows none of them, and refuses
    /// calls that have some even when it asks nobody.
    private func admitted(_ call: GRPCCall) -> GRPCCall { context == nil ? call.withoutCredentials : call }

    /// - Parameter door: stays open until the answer is there.
    private static func begin(
        _ method: GRPCMethod, _ request: ByteBuffer, _ call: GRPCCall, _ door: EtcdTenants.Use?
    ) throws(GRPCStatus) -> GRPCAnswer {
        let begun: GRPCAnswer
        switch method {
        case .immediate(let answer): begun = .now(try answer(request, call))
        case .immediateOrLater(let answer): begun = try answer(request, call)
        case .unary(let answer): begun = .later { () async throws(GRPCStatus) in try await answer(request, call) }
        case .streaming: throw .permissionDenied
        }
        if case .now = begun { return begun }
        guard let door else { return begun }
        return .later { () async throws(GRPCStatus) in
            defer { withExtendedLifetime(door) {} }
            return try await begun.bytes()
        }
    }

    private static func open(
        _ method: GRPCMethod, _ stream: any GRPCServerStream, _ call: GRPCCall
    ) throws(GRPCStatus) -> any GRPCStreamHandler {
        switch method {
        case .streaming(let make): return try make(stream, call)
        // It is refused where a cluster answers for this node.
        case .immediate(let refuse): _ = try refuse(ByteBuffer(), call)
        case .immediateOrLater, .unary: break
        }
        throw .permissionDenied
    }

    /// Who calls: whose keys, and which of them.
    private struct Caller {
        /// Nil: the port's own.
        var door: EtcdTenants.Use?
        /// Nil: all keys.
        var rights: KeyRights?

        /// The method over the caller's keys. What the door of a tenant does not have is not for tenants.
        ///
        /// - Parameter own: the port's.
        func method(_ path: String, _ own: GRPCMethod) throws(GRPCStatus) -> GRPCMethod {
            guard let door else { return own }
            guard let method = door.handler.routes.methods[path] else { throw .permissionDenied }
            return method
        }
    }

    /// Throws when it may not call at all.
    private func caller(of call: GRPCCall, _ need: EtcdNeed) throws(GRPCStatus) -> Caller {
        guard call.metadata("x-regdns-namespace") == nil else { throw .namespaceUnsupported }
        if case .operators = need, gate.isOperator(peer: call.peerAddress, field: { call.metadata($0) }) {
            return Caller()
        }
        let token = try Self.token(of: call)
        switch gate.admit(token: token) {
        case .admitted(.operators): return Caller()
        case .admitted(.keys(let namespace, let prefixes)):
            guard case .tenant = need else { throw .permissionDenied }
            let door = try doors.door(of: namespace)
            let othersKeys = door == nil ? othersKeys : nil
            guard !prefixes.isEmpty || othersKeys != nil else { return Caller(door: door) }
            let context = door.map { $0.handler.v3?.context } ?? context
            let rights = KeyRights(
                prefixes: prefixes.isEmpty ? [[]] : prefixes, othersKeys: othersKeys, context: context)
            return Caller(door: door, rights: rights)
        case .refused: throw token == nil ? .userEmpty : .invalidToken
        case .busy: throw .tooManyRequests
        }
    }

    private static func token(of call: GRPCCall) throws(GRPCStatus) -> String? {
        guard let field = call.metadata("token") ?? call.metadata("authorization") else { return nil }
        let start = field.lowercased()
        // Where any token is the name of a namespace, a password would become one, which others may see.
        if start.hasPrefix("basic ") { throw .invalidToken }
        return start.hasPrefix("bearer ") ? String(field.dropFirst("bearer ".count)) : field
    }

    private func addUsers(to routes: inout GRPCRoutes, _ status: GRPCMethod?) {
        routes.add(
            service: "etcdserverpb.Auth", "Authenticate",
            .unary { buffer, _ async throws(GRPCStatus) in
                let request: EtcdAuthenticateRequest = try Messages.read(buffer)
                switch await gate.openSession(user: request.name, password: request.password) {
                case .open(let token):
                    var response = EtcdAuthenticateResponse()
                    response.token = token
                    return try Messages.write(response)
                case .refused: throw .authenticationFailed
                case .busy: throw .tooManyRequests
                }
            })
        guard let status else { return }
        routes.add(
            service: "etcdserverpb.Auth", "AuthStatus",
            .immediateOrLater { buffer, call throws(GRPCStatus) in
                let begun = try Self.begin(status, buffer, admitted(call), nil)
                if case .now(let answer) = begun { return .now(try Self.enabled(answer)) }
                return .later { () async throws(GRPCStatus) in try Self.enabled(await begun.bytes()) }
            })
    }

    /// Whoever answers, this node asks for users.
    private static func enabled(_ answer: ByteBuffer) throws(GRPCStatus) -> ByteBuffer {
        var response: EtcdAuthStatusResponse = try Messages.read(answer)
        response.enabled = true
        return try Messages.write(response)
    }
}

extension GRPCCall {
    /// Where the client is, without its port.
    fileprivate var peerAddress: String { peer.lastIndex(of: ":").map { String(peer[..<$0]) } ?? peer }

    fileprivate var withoutCredentials: GRPCCall {
        var fields = metadata.filter { $0.name != "token" && $0.name != "authorization" }
        // Eight digits at most; this server ends calls by itself, so that a longer one need not be told.
        if let timeout, timeout < .milliseconds(100_000_000) {
            fields.append(("grpc-timeout", "\(max(1, Int(timeout / .milliseconds(1))))m"))
        }
        return GRPCCall(path: path, metadata: fields, peer: peer, arrival: arrival)
    }
}

extension GRPCStatus {
    static let permissionDenied = GRPCStatus(.permissionDenied, "etcdserver: permission denied")
    fileprivate static let namespaceUnsupported = GRPCStatus(
        .permissionDenied, "regdns: x-regdns-namespace is not supported here; use a token for that namespace")
    fileprivate static let userEmpty = GRPCStatus(.invalidArgument, "etcdserver: user name is empty")
    fileprivate static let invalidToken = GRPCStatus(.unauthenticated, "etcdserver: invalid auth token")
    fileprivate static let authenticationFailed = GRPCStatus(
        .invalidArgument, "etcdserver: authentication failed, invalid user ID or password")
    fileprivate static let tooManyRequests = GRPCStatus(.resourceExhausted, "etcdserver: too many requests")
}

import APISupport
import EtcdMessages
import FoundationEssentials
import GRPC
import HTTPServer
import NIOCore
import NIOEmbedded
import RegistryStore
import Synchronization
import Testing

@testable import EtcdAPI

/// Tests which methods and paths require authentication, and what key prefixes allow.
struct AccessTests {
    /// Treats the keys of `permissions` as tokens.
    private struct Gate: EtcdAuthenticator {
        static let permissions: [String: Identity] = [
            "operator": .operator, "tenant": Identity(in: .default),
            "app": Identity(in: .default, scope: TokenScope(userPrefixes: [Array("/app/".utf8), Array("/b".utf8)])),
            "other": Identity(in: Namespace("other")),
            "others app": Identity(in: Namespace("other"), scope: TokenScope(userPrefixes: [Array("/app/".utf8)])),
        ]

        func admit(token: String?) -> EtcdAdmission {
            if token == "busy" { return .busy }
            return token.flatMap { Self.permissions[$0] }.map { .admitted($0) } ?? .refused
        }

        func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool {
            peer == "10.0.0.1" && field("via") == nil
        }

        func admit(user: String, password: String) async -> EtcdAdmission {
            password == "good" ? admit(token: user) : .refused
        }

        func openSession(user: String, password: String) async -> EtcdSession {
            switch await admit(user: user, password: password) {
            case .admitted: .open(token: user)
            case .refused: .refused
            case .busy: .busy
            }
        }
    }

    private let handler: EtcdHTTPHandler

    init() throws { handler = EtcdHTTPHandler(keyspace: try EtcdFixture().keyspace, authenticator: Gate()) }

    /// Returns a call's authorization error, or nil if it was admitted.
    private func refusal(
        _ path: String, _ request: ByteBuffer = ByteBuffer(), token: String?, peer: String = "",
        fields: [(name: String, value: String)] = []
    ) async throws -> String? {
        let call = GRPCCall(path: path, metadata: fields + (token.map { [("token", $0)] } ?? []), peer: peer)
        do throws(GRPCStatus) {
            switch handler.routes.methods[path] {
            case .immediate(let answer)?: _ = try answer(request, call)
            case .immediateOrLater(let answer)?: _ = try answer(request, call)
            case .unary(let answer)?: _ = try await answer(request, call)
            case .streaming(let make)?: try make(FakeStream(loop: EmbeddedEventLoop()), call).closed()
            case nil: return "no method"
            }
            return nil
        } catch {
            let refusals = ["user name is empty", "invalid auth token", "permission denied", "too many requests"]
            return refusals.first { error.message == "etcdserver: " + $0 }
        }
    }

    @Test("Every v3 method requires authentication, except the authentication and health methods")
    func methods() async throws {
        // These methods can block once the caller is admitted.
        let waiting = ["/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign"]
        #expect(handler.routes.methods.count > 40)
        for path in handler.routes.methods.keys.sorted() {
            let isOpen = [
                "/grpc.health.v1.Health/Check", "/etcdserverpb.Auth/AuthStatus", "/etcdserverpb.Auth/Authenticate",
            ].contains(path)
            #expect(try await refusal(path, token: nil) == (isOpen ? nil : "user name is empty"), "\(path)")
            #expect(try await refusal(path, token: "x") == (isOpen ? nil : "invalid auth token"), "\(path)")
            #expect(try await refusal(path, token: "other") == (isOpen ? nil : "permission denied"), "\(path)")
            #expect(try await refusal(path, token: "busy") == (isOpen ? nil : "too many requests"), "\(path)")
            let isForOperators =
                ["/etcdserverpb.Maintenance/", "/etcdserverpb.Auth/", "/etcdserverpb.Cluster/"]
                .contains { path.hasPrefix($0) } && path != "/etcdserverpb.Cluster/MemberList" && !isOpen
            guard !waiting.contains(path) else { continue }
            #expect(
                try await refusal(path, token: "tenant") == (isForOperators ? "permission denied" : nil), "\(path)")
            #expect(try await refusal(path, token: "operator") == nil, "\(path)")
            guard isForOperators else { continue }
            #expect(try await refusal(path, token: nil, peer: "10.0.0.1:7") == nil, "\(path)")
            let passedOn = try await refusal(path, token: nil, peer: "10.0.0.1:7", fields: [("via", "1.1 proxy")])
            #expect(passedOn == "user name is empty", "\(path)")
        }
    }

    @Test("A token is accepted bare or after Bearer, and Basic credentials are rejected")
    func fields() async throws {
        for (field, expected) in [
            ("tenant", nil), ("Bearer tenant", nil), ("bearer tenant", nil), ("Basic tenant", "invalid auth token"),
        ] {
            let refusal = try await refusal(
                "/etcdserverpb.Lease/LeaseLeases", token: nil, fields: [("authorization", field)])
            #expect(refusal == expected, "\(field)")
        }
    }

    @Test("Credentials are stripped from calls proxied to a cluster")
    func credentials() async throws {
        var proxy = GRPCRoutes()
        let seen = Mutex<[GRPCCall]>([])
        proxy.add(
            service: "etcdserverpb.KV", "Range",
            .unary { request, call async throws(GRPCStatus) in
                seen.withLock { $0.append(call) }
                return request
            })
        proxy.add(
            service: "etcdserverpb.Watch", "Watch",
            .streaming { _, call throws(GRPCStatus) in
                seen.withLock { $0.append(call) }
                throw .leaseNotFound
            })
        proxy.add(
            service: "etcdserverpb.Auth", "AuthStatus",
            .unary { _, call async throws(GRPCStatus) in
                seen.withLock { $0.append(call) }
                return try Messages.write(EtcdAuthStatusResponse())
            })
        let routes = EtcdHTTPHandler(keyspace: try EtcdFixture().keyspace, proxy: proxy, authenticator: Gate()).routes
        for name in ["token", "authorization"] {
            let call = GRPCCall(
                path: "/p", metadata: [(name, "tenant"), ("hasleader", "true"), ("grpc-timeout", "5S")])
            guard case .unary(let answer)? = routes.methods["/etcdserverpb.KV/Range"],
                case .streaming(let make)? = routes.methods["/etcdserverpb.Watch/Watch"],
                case .immediateOrLater(let status)? = routes.methods["/etcdserverpb.Auth/AuthStatus"],
                case .later(let wait) = try status(ByteBuffer(), call)
            else { throw Missing() }
            #expect((try Messages.read(try await wait()) as EtcdAuthStatusResponse).enabled)
            _ = try await answer(ByteBuffer(), call)
            #expect(throws: GRPCStatus.leaseNotFound) { _ = try make(FakeStream(loop: EmbeddedEventLoop()), call) }
        }
        let calls = seen.withLock { $0 }
        #expect(calls.count == 6)
        for call in calls {
            #expect(call.metadata.map(\.name) == ["hasleader"] && call.timeout == .seconds(5) && call.path == "/p")
        }
    }

    @Test("A rejected stream never starts its handler")
    func streams() throws {
        var open = GRPCRoutes()
        let begun = Mutex(0)
        for (service, name) in [("v3electionpb.Election", "Observe"), ("etcdserverpb.Lease", "LeaseKeepAlive")] {
            open.add(
                service: service, name,
                .streaming { _, _ throws(GRPCStatus) in
                    begun.withLock { $0 += 1 }
                    throw .leaseNotFound
                })
        }
        let routes = AuthorizedRoutes(
            authenticator: Gate(), keyspace: handler.keyspace, context: nil, tenantHandlers: TenantHandlers()
        ).guarding(
            open)
        for (path, status, count) in [
            ("/v3electionpb.Election/Observe", GRPCStatus.permissionDenied, 0),
            ("/etcdserverpb.Lease/LeaseKeepAlive", .leaseNotFound, 1),
        ] {
            guard case .streaming(let make)? = routes.methods[path] else { throw Missing() }
            #expect(throws: status) {
                _ = try make(
                    FakeStream(loop: EmbeddedEventLoop()), GRPCCall(path: path, metadata: [("token", "app")]))
            }
            #expect(begun.withLock { $0 } == count, "\(path)")
        }
    }

    @Test("A method that a tenant's handler lacks does not fall back to the default tenant")
    func methodsOfTenants() async throws {
        var open = GRPCRoutes()
        open.add(service: "etcdserverpb.KV", "Later", .immediate { request, _ throws(GRPCStatus) in request })
        let tenants = EtcdTenants(handler)
        let tenantHandlers = TenantHandlers()
        tenantHandlers.tenants = tenants
        let routes = AuthorizedRoutes(
            authenticator: Gate(), keyspace: handler.keyspace, context: nil, tenantHandlers: tenantHandlers
        ).guarding(
            open)
        guard case .immediateOrLater(let answer)? = routes.methods["/etcdserverpb.KV/Later"] else { throw Missing() }
        _ = try answer(ByteBuffer(), GRPCCall(path: "", metadata: [("token", "tenant")]))
        #expect(throws: GRPCStatus.permissionDenied) {
            _ = try answer(ByteBuffer(), GRPCCall(path: "", metadata: [("token", "other")]))
        }
        #expect(tenants.counts.open == 1, "the tenant's handler was opened")
    }

    @Test("With a proxied cluster, only operators can access other tenants' keys")
    func keysOfOthers() throws {
        var open = GRPCRoutes()
        open.add(service: "etcdserverpb.KV", "Range", .immediate { request, _ throws(GRPCStatus) in request })
        let others = KeyRange(prefix: Array("/t/".utf8))
        let routes = AuthorizedRoutes(
            authenticator: Gate(), keyspace: handler.keyspace, context: nil, tenantHandlers: TenantHandlers(),
            otherTenantsKeys: others
        ).guarding(open)
        guard case .immediateOrLater(let answer)? = routes.methods["/etcdserverpb.KV/Range"] else { throw Missing() }
        for (key, end, isAllowed) in [
            ("/s", "", true), ("/s", "/t", true), ("/s", "/t/", true), ("/t/x", "", false), ("/s", "/t/a", false),
            ("/s", "/u", false), ("/t0", "/u", true), ("/a", "\0", false), ("\0", "\0", false),
        ] {
            var request = EtcdRangeRequest()
            (request.key, request.rangeEnd) = (Data(key.utf8), Data(end.utf8))
            let message = try Messages.write(request)
            for token in ["tenant", "operator"] {
                let call = GRPCCall(path: "", metadata: [("token", token)])
                let isAdmitted = (try? answer(message, call)) != nil
                #expect(isAdmitted == (isAllowed || token == "operator"), "\(token): \(key) to \(end)")
            }
        }
    }

    @Test("A proxied RangeStream has the same key permissions and tenant rules as Range")
    func rangeStream() throws {
        /// Returns each request to the client.
        final class Echo: GRPCStreamHandler {
            let stream: any GRPCServerStream
            init(_ stream: any GRPCServerStream) { self.stream = stream }
            func received(_ message: ByteBuffer) { stream.send(message) }
            func endOfRequests() {}
            func becameWritable() {}
            func closed() {}
        }
        var proxy = GRPCRoutes()
        proxy.add(service: "etcdserverpb.KV", "Range", .immediate { request, _ throws(GRPCStatus) in request })
        proxy.add(service: "etcdserverpb.KV", "RangeStream", .streaming { stream, _ in Echo(stream) })
        let proxied = EtcdHTTPHandler(
            keyspace: try EtcdFixture().keyspace, proxy: proxy,
            otherTenantsKeys: KeyRange(prefix: Array("/t/".utf8)), authenticator: Gate())
        let tenants = EtcdTenants(proxied)
        defer { withExtendedLifetime(tenants) {} }
        guard case .immediateOrLater(let range)? = proxied.routes.methods["/etcdserverpb.KV/Range"],
            case .streaming(let open)? = proxied.routes.methods["/etcdserverpb.KV/RangeStream"]
        else { throw Missing() }
        var outcomes: Set<String> = []
        for token in ["operator", "tenant", "app", "other", "invalid"] {
            for (key, end, _) in Self.ranges + [("/t/x", "", false)] {
                let request = try Messages.write(EtcdRangeRequest.range(key, end))
                let call = GRPCCall(path: "", metadata: [("token", token)])
                let stream = FakeStream(loop: EmbeddedEventLoop())
                var expected: GRPCStatus?
                do throws(GRPCStatus) { _ = try range(request, call) } catch { expected = error }
                do throws(GRPCStatus) { try open(stream, call).received(request) } catch { stream.status = error }
                #expect(stream.status == expected, "\(token): \(key) to \(end)")
                #expect(stream.takeBytes() == (expected == nil ? [request] : []), "\(token): \(key) to \(end)")
                outcomes.insert(expected?.message ?? "")
            }
        }
        #expect(outcomes.count == 4, "allowed, denied, default tenant only, and invalid token")
    }

    @Test("The built-in store reports RangeStream as unimplemented, so that clients fall back to Range")
    func builtInRangeStream() throws {
        guard case .immediateOrLater(let method)? = handler.routes.methods["/etcdserverpb.KV/RangeStream"] else {
            throw Missing()
        }
        let request = try Messages.write(EtcdRangeRequest.range("/app/x"))
        for token in ["operator", "tenant", "app"] {
            let call = GRPCCall(path: "", metadata: [("token", token)])
            let status = #expect(throws: GRPCStatus.self) { try method(request, call) }
            #expect(status?.code == .unimplemented)
        }
    }

    @Test("Authenticate exchanges a user and password for a token")
    func session() async throws {
        for (user, password, isGood) in [("tenant", "good", true), ("tenant", "bad", false), ("x", "good", false)] {
            var request = EtcdAuthenticateRequest()
            (request.name, request.password) = (user, password)
            guard case .unary(let answer)? = handler.routes.methods["/etcdserverpb.Auth/Authenticate"] else {
                throw Missing()
            }
            do throws(GRPCStatus) {
                let response: EtcdAuthenticateResponse = try Messages.read(
                    try await answer(Messages.write(request), GRPCCall(path: "")))
                #expect(isGood && response.token == user)
            } catch {
                #expect(!isGood && error.message.contains("authentication failed"), "\(error)")
            }
        }
    }

    // MARK: Prefixes

    /// Ranges in etcd's format, checked against the prefixes `/app/` and `/b`.
    private static let ranges: [(key: String, end: String, isAllowed: Bool)] = [
        ("/app/", "", true), ("/app/x", "", true), ("/app", "", false), ("/b", "", true), ("/bc", "", true),
        ("/a", "", false), ("", "", false), ("/app/", "/app0", true), ("/app/", "/app/x", true),
        ("/app/x", "/app1", false),
        ("/app/", "/b", false), ("/app/", "\0", false), ("\0", "\0", false), ("/b", "/c", true), ("/b", "/c\0", false),
        ("/a", "/app/", false),
    ]

    @Test("A user with key prefixes can read and write only under them")
    func prefixes() async throws {
        for (key, end, isAllowed) in Self.ranges {
            func data<Content: RangeReplaceableCollection<UInt8>>(_ text: String) -> Content { Content(text.utf8) }
            var range = EtcdRangeRequest()
            (range.key, range.rangeEnd) = (data(key), data(end))
            var deletion = EtcdDeleteRangeRequest()
            (deletion.key, deletion.rangeEnd) = (data(key), data(end))
            var put = EtcdPutRequest()
            put.key = data(key)
            var compare = EtcdCompare()
            (compare.key, compare.rangeEnd) = (data(key), data(end))
            var operation = EtcdRequestOp()
            operation.request = .requestRange(range)
            var inner = EtcdTxnRequest()
            inner.failure = [operation]
            var nested = EtcdRequestOp()
            nested.request = .requestTxn(inner)
            var outer = EtcdTxnRequest()
            outer.success = [nested]
            var comparing = EtcdTxnRequest()
            comparing.compare = [compare]
            var requests = try [
                ("Range", Messages.write(range)), ("DeleteRange", Messages.write(deletion)),
                ("Txn", Messages.write(outer)), ("Txn", Messages.write(comparing)),
            ]
            if end.isEmpty { requests.append(("Put", try Messages.write(put))) }
            for (name, request) in requests {
                let refusal = try await refusal("/etcdserverpb.KV/\(name)", request, token: "app")
                #expect(refusal == (isAllowed ? nil : "permission denied"), "\(name) \(key) \(end)")
            }
            let stream = FakeStream(loop: EmbeddedEventLoop())
            guard case .streaming(let make)? = handler.routes.methods["/etcdserverpb.Watch/Watch"] else {
                throw Missing()
            }
            let watch = try make(stream, GRPCCall(path: "", metadata: [("token", "app")]))
            var creation = EtcdWatchRequest()
            var create = EtcdWatchCreateRequest()
            (create.key, create.rangeEnd) = (data(key), data(end))
            creation.requestUnion = .createRequest(create)
            watch.received(try Messages.write(creation))
            #expect((stream.status == nil) == isAllowed, "watch \(key) \(end)")
            watch.closed()
        }
    }

    @Test("Revoking a lease requires access to all of its keys")
    func leases() async throws {
        let registry = handler.keyspace.registry
        for (id, keys) in [(1, ["/app/x"]), (2, ["/app/x", "/c"]), (3, [])] as [(Int64, [String])] {
            _ = try registry.grantLease(id: LeaseID(id), milliseconds: 60_000)
            try registry.apply(
                keys.map {
                    .put(namespace: .default, key: Array($0.utf8), value: .bytes([1]), lease: .shared(LeaseID(id)))
                })
            var request = EtcdLeaseRevokeRequest()
            request.id = id
            let refusal = try await refusal("/etcdserverpb.Lease/LeaseRevoke", Messages.write(request), token: "app")
            #expect(refusal == (id == 2 ? "permission denied" : nil), "lease \(id)")
        }
    }

    @Test("A tenant's revoke is checked against its own keys, not another tenant's lease with the same number")
    func leasesOfTenants() async throws {
        let tenants = EtcdTenants(handler)
        let registry = handler.keyspace.registry
        _ = try registry.grantLease(id: LeaseID(5), milliseconds: 60_000)
        try registry.apply([
            .put(namespace: .default, key: Array("/c".utf8), value: .bytes([1]), lease: .shared(LeaseID(5)))
        ])
        var grant = EtcdLeaseGrantRequest()
        grant.ttl = 60
        var revoke = EtcdLeaseRevokeRequest()
        for (id, key, expected) in [(5, "/app/x", nil), (6, "/c", "permission denied")] as [(Int64, String, String?)] {
            (grant.id, revoke.id) = (id, id)
            var put = EtcdPutRequest()
            (put.key, put.lease) = (.init(key.utf8), id)
            #expect(try await refusal("/etcdserverpb.Lease/LeaseGrant", Messages.write(grant), token: "other") == nil)
            #expect(try await refusal("/etcdserverpb.KV/Put", Messages.write(put), token: "other") == nil)
            let refusal = try await refusal(
                "/etcdserverpb.Lease/LeaseRevoke", Messages.write(revoke), token: "others app")
            #expect(refusal == expected, "\(key)")
        }
        let left = registry.range(namespace: Namespace("other"), lower: [], upper: nil).entries.map(\.key)
        #expect(left == [Array("/c".utf8)])
        #expect(tenants.counts.open == 1 && registry.lease(LeaseID(5)) != nil)
    }

    // MARK: Tenants

    @Test("Each tenant has its own keys on the port, over v3 and v2")
    func tenants() async throws {
        let tenants = EtcdTenants(handler)
        var put = EtcdPutRequest()
        (put.key, put.value) = (.init("/k".utf8), .init("v".utf8))
        #expect(try await refusal("/etcdserverpb.KV/Put", Messages.write(put), token: "other") == nil)
        let registry = handler.keyspace.registry
        #expect(registry.range(namespace: Namespace("other"), lower: [], upper: nil).totalCount == 1)
        #expect(registry.range(namespace: .default, lower: [], upper: nil).totalCount == 0)
        #expect(await sendRequest("/v2/keys/k", [.authorization: "Bearer other"]) == 200)
        for token in ["tenant", "operator"] {
            #expect(await sendRequest("/v2/keys/k", [.authorization: "Bearer " + token]) == 404)
        }
        // Operator methods are still denied to tenants.
        #expect(try await refusal("/etcdserverpb.Maintenance/Status", token: "other") == "permission denied")
        #expect(tenants.counts.open == 1)
    }

    // MARK: HTTP paths

    @Test(
        "HTTP paths on the etcd port accept a password or a token",
        arguments: [
            ("/version", nil, 200), ("/health", nil, 200), ("/v2/keys/", nil, 401), ("/v2/keys/", "tenant", 200),
            ("/v2/keys/", "other", 401), ("/v2/keys/", "app", 401), ("/v2/keys/app", "app", 404),
            ("/v2/keys/app/../c", "app", 401), ("/v2/keys/%61pp", "app", 404), ("/v2/keys/b", "app", 404),
            ("/v2/keys/a", "app", 401), ("/v2/keys/", "busy", 429), ("/v2/machines", "tenant", 200),
            ("/metrics", "tenant", 401), ("/metrics", "operator", 404), ("/v2/stats/store", "tenant", 401),
            ("/v2/stats/store", "operator", 200), ("/v2/keysx", "tenant", 404),
        ] as [(String, String?, Int)])
    func pages(path: String, user: String?, status: Int) async throws {
        // base64 of "USER:good" and of "USER:bad".
        let words = [
            "tenant": ("dGVuYW50Omdvb2Q=", "dGVuYW50OmJhZA=="), "other": ("b3RoZXI6Z29vZA==", "b3RoZXI6YmFk"),
            "app": ("YXBwOmdvb2Q=", "YXBwOmJhZA=="), "busy": ("YnVzeTpnb29k", "YnVzeTpiYWQ="),
            "operator": ("b3BlcmF0b3I6Z29vZA==", "b3BlcmF0b3I6YmFk"),
        ]
        guard let user, let (good, bad) = words[user] else {
            #expect(await sendRequest(path, [:]) == status)
            return
        }
        #expect(await sendRequest(path, [.authorization: "Basic " + good]) == status)
        #expect(await sendRequest(path, [.authorization: "Bearer " + user]) == status)
        for field in ["Basic " + bad, "Basic x", "Bearer x", "Bearer", user] {
            #expect(await sendRequest(path, [.authorization: field]) == 401, "\(field)")
        }
    }

    @Test("Statistics are open to an operator address, but not to requests proxied from it")
    func operatorAddress() async {
        let peer = "10.0.0.1"
        #expect(await sendRequest("/v2/stats/store", [:], peer: peer) == 200)
        #expect(await sendRequest("/v2/stats/store", [HeaderName("Via"): "1.1 proxy"], peer: peer) == 401)
        #expect(await sendRequest("/v2/stats/store", [:], peer: "10.0.0.2") == 401)
    }

    @Test("The etcd port rejects the namespace header instead of ignoring it")
    func namespaceHeader() async throws {
        #expect(
            await sendRequest("/v2/keys/", [.authorization: "Bearer operator", NamespaceHeader.name: "other"]) == 403)
        let call = GRPCCall(
            path: "/etcdserverpb.Lease/LeaseLeases",
            metadata: [("token", "operator"), ("x-regdns-namespace", "other")],
            peer: "")
        guard case .immediateOrLater(let respond)? = handler.routes.methods[call.path] else {
            Issue.record("LeaseLeases is not a unary method")
            return
        }
        let error = #expect(throws: GRPCStatus.self) { _ = try respond(ByteBuffer(), call) }
        #expect(error?.message.contains("x-regdns-namespace is not supported") == true)
    }

    private func sendRequest(_ path: String, _ headers: HTTPFields, peer: String? = nil) async -> Int {
        await handler.respond(to: HTTPCall(method: .get, target: path, headers: headers, origin: .init(peer: peer)))
            .status.code
    }
}

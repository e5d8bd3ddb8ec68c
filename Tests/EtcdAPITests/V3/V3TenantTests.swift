import APISupport
import EtcdMessages
import GRPC
import HTTPServer
import NIOCore
import NIOEmbedded
import RegdnsTestKit
import RegistryStore
import SwiftProtobuf
import Testing

@testable import EtcdAPI

/// Tests that no method on the etcd port lets one tenant read, count or change another's data.
///
/// The tenant `mine` calls each method twice: once where `theirs` has keys, leases, a lock and an election, and once
/// where a third tenant has the same. The two responses must be equal, and the data of `theirs` must be unchanged.
@Suite("v3: tenants and methods", .timeLimit(.minutes(1)))
struct V3TenantTests {
    /// Treats every token as a tenant's name.
    private struct Gate: EtcdAuthenticator {
        func admit(token: String?) -> EtcdAdmission {
            token.map { .admitted(Identity(in: Namespace($0))) } ?? .refused
        }
        func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool { false }
        func admit(user: String, password: String) async -> EtcdAdmission { .refused }
        func openSession(user: String, password: String) async -> EtcdSession { .refused }
    }

    /// Sample requests for every method that tenants may call. A new method must be added here.
    private static let requests: [String: [any Message]] = [
        "/etcdserverpb.KV/Range": [
            EtcdRangeRequest.range("k"), .range("\\0", "\\0"), .range("\\0", "\\0") { $0.countOnly = true },
            .range("\\0", "\\0") { $0.revision = 5 },
        ] as [EtcdRangeRequest],
        "/etcdserverpb.KV/RangeStream": [EtcdRangeRequest.range("\\0", "\\0")],
        "/etcdserverpb.KV/Put": [
            EtcdPutRequest.put("k", "x") { $0.prevKv = true }, .put("k", "x", lease: 7), .put("q/8", "x"),
        ] as [EtcdPutRequest],
        "/etcdserverpb.KV/DeleteRange": [EtcdDeleteRangeRequest.delete("\\0", "\\0")],
        "/etcdserverpb.KV/Txn": [
            EtcdTxnRequest.txn(if: [.absent("k")], then: [.put("k", "x")], else: [.range("k"), .delete("k")])
        ],
        "/etcdserverpb.KV/Compact": [EtcdCompactionRequest.with { $0.revision = 6 }],
        "/etcdserverpb.Lease/LeaseGrant": [lease(7)],
        "/etcdserverpb.Lease/LeaseRevoke": [EtcdLeaseRevokeRequest.with { $0.id = 7 }],
        "/etcdserverpb.Lease/LeaseTimeToLive": [
            EtcdLeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (7, true) }
        ],
        "/etcdserverpb.Lease/LeaseLeases": [EtcdLeaseLeasesRequest()],
        "/etcdserverpb.Lease/LeaseKeepAlive": [EtcdLeaseKeepAliveRequest.with { $0.id = 7 }],
        "/etcdserverpb.Watch/Watch": [
            EtcdWatchRequest.with {
                $0.createRequest = .with { ($0.key, $0.rangeEnd, $0.startRevision) = ("\\0".data, "\\0".data, 1) }
            }
        ],
        "/etcdserverpb.Cluster/MemberList": [EtcdMemberListRequest()],
        "/v3lockpb.Lock/Lock": [lock], "/v3lockpb.Lock/Unlock": [EtcdKeyRequest.with { $0.key = "q/8".data }],
        "/v3electionpb.Election/Campaign": [campaign], "/v3electionpb.Election/Proclaim": [proclamation],
        "/v3electionpb.Election/Resign": [proclamation],
        "/v3electionpb.Election/Leader": [EtcdLeaderRequest.with { $0.name = "e".data }],
        "/v3electionpb.Election/Observe": [EtcdLeaderRequest.with { $0.name = "e".data }],
    ]

    /// The streaming methods that report changes.
    private static let listening: Set = ["/etcdserverpb.Watch/Watch", "/v3electionpb.Election/Observe"]

    private static func lease(_ id: Int64) -> EtcdLeaseGrantRequest { .with { ($0.id, $0.ttl) = (id, 60) } }
    private static let lock = EtcdLockRequest.with { ($0.name, $0.lease) = ("q".data, 8) }
    private static let campaign = EtcdCampaignRequest.with {
        ($0.name, $0.lease, $0.value) = ("e".data, 8, "secret".data)
    }
    private static let proclamation = EtcdProclaimRequest.with {
        $0.leader = .with { ($0.name, $0.key, $0.rev, $0.lease) = ("e".data, "e/8".data, 8, 8) }
    }

    /// A server on which another tenant has keys, leases, a lock and an election.
    private struct World {
        let api: V3Fixture
        let handler: EtcdHTTPHandler
        let tenants: EtcdTenants
        let others: String

        init(others: String) async throws {
            self.others = others
            api = try V3Fixture()
            handler = EtcdHTTPHandler(keyspace: api.keyspace, v3: api.v3, authenticator: Gate())
            tenants = EtcdTenants(handler)
            for (path, request) in [
                ("Lease/LeaseGrant", V3TenantTests.lease(7)), ("Lease/LeaseGrant", V3TenantTests.lease(8)),
                ("KV/Put", EtcdPutRequest.put("k", "secret")), ("KV/Put", EtcdPutRequest.put("k", "secret2", lease: 7)),
                (
                    "KV/Put",
                    EtcdPutRequest.put("/skydns/local/skydns/web/x", #"{"host":"10.0.0.1","text":"secret"}"#)
                ),
            ] as [(String, any Message)] {
                _ = try await sendRequest("/etcdserverpb." + path, request, of: others)
            }
            _ = try await sendRequest("/v3lockpb.Lock/Lock", V3TenantTests.lock, of: others)
            _ = try await sendRequest("/v3electionpb.Election/Campaign", V3TenantTests.campaign, of: others)
            _ = try await sendRequest("/etcdserverpb.Lease/LeaseGrant", V3TenantTests.lease(8), of: "mine")
            api.clock.advance(milliseconds: 5_000)
        }

        /// Returns the response bytes as text, or the error message.
        func sendRequest(_ path: String, _ request: any Message, of tenant: String) async throws -> String {
            let (buffer, call) = (try Messages.write(request), GRPCCall(path: path, metadata: [("token", tenant)]))
            do throws(GRPCStatus) {
                switch handler.routes.methods[path] {
                case .immediate(let answer)?: return Self.text([try answer(buffer, call)])
                case .immediateOrLater(let answer)?:
                    return Self.text([try await answer(buffer, call).bytes()])
                case .unary(let answer)?: return Self.text([try await answer(buffer, call)])
                case .streaming(let open)?: return Self.text(try listen(open, buffer, call))
                case nil: return "no method"
                }
            } catch {
                return error.message
            }
        }

        /// Returns a stream's messages. For watches, the other tenant also writes while the stream is open.
        private func listen(
            _ open: (any GRPCServerStream, GRPCCall) throws(GRPCStatus) -> any GRPCStreamHandler, _ request: ByteBuffer,
            _ call: GRPCCall
        ) throws(GRPCStatus) -> [ByteBuffer] {
            let stream = FakeStream(loop: EmbeddedEventLoop())
            let handler = try open(stream, call)
            handler.received(request)
            stream.loop.run()
            if V3TenantTests.listening.contains(call.path) {
                let theirs = try tenants.handlerReference(for: Namespace(others))
                for key in ["k", "e/8"] { _ = try theirs.handler.v3?.kv.put(.put(key, "secret3")) }
                stream.loop.run()
            }
            handler.closed()
            return stream.takeBytes()
        }

        private static func text(_ answers: [ByteBuffer]) -> String {
            answers.map { String(decoding: $0.readableBytesView, as: UTF8.self) }.joined(separator: "|")
        }

        /// Returns the other tenant's keys, its leases with their remaining time, and a historical read.
        func content() throws -> [String] {
            let (registry, tenant) = (api.registry, Namespace(others))
            let past = try tenants.handlerReference(for: tenant).handler.v3?.kv.range(.range("k") { $0.revision = 4 })
                .kvs
            let entries = registry.range(namespace: tenant, lower: [], upper: nil).entries
            let leases = registry.leases(in: tenant).map { ($0, registry.lease($0, in: tenant)) }
            return entries.map { "\($0.key) \($0.modRevision)" }
                + leases.map { "\($0) \($1?.remainingMilliseconds ?? -1)" } + (past ?? []).map(\.text)
        }
    }

    @Test("No method reads, counts or changes another tenant's data")
    func isolation() async throws {
        let methods = try await World(others: "theirs").handler.routes.methods.keys.filter { path in
            let names = path.split(separator: "/")
            if case .tenant = EtcdAccessLevel(service: names[0], method: names[1]) { return true }
            return false
        }
        #expect(Set(Self.requests.keys) == Set(methods), "each method that tenants may call has its row, and no other")
        for (path, requests) in Self.requests {
            for request in requests {
                let (theirs, third) = (try await World(others: "theirs"), try await World(others: "third"))
                let before = try theirs.content()
                #expect(before.count == 7, "\(before)")
                let answer = try await theirs.sendRequest(path, request, of: "mine")
                #expect(answer == (try await third.sendRequest(path, request, of: "mine")), "\(path) \(request)")
                #expect(!answer.contains("secret") || path.hasSuffix("Campaign"), "\(path) \(request)")
                guard !Self.listening.contains(path) else { continue }
                let after = try theirs.content()
                #expect(after == before, "\(path) \(request)")
            }
        }
    }

    @Test(
        "No HTTP path reads or changes another tenant's data",
        arguments: [
            ("GET", "/v2/keys/?recursive=true"), ("GET", "/v2/keys/k"), ("PUT", "/v2/keys/k?value=x"),
            ("PUT", "/v2/keys/k?value=x&prevExist=true"), ("DELETE", "/v2/keys/k"),
            ("DELETE", "/v2/keys/skydns?recursive=true"), ("GET", "/v2/members"), ("GET", "/v2/machines"),
            ("GET", "/v2/stats/store"), ("GET", "/v2/stats/self"), ("GET", "/metrics"), ("GET", "/version"),
            ("GET", "/health"), ("POST", "/v3/kv/range"), ("POST", "/v3/lease/leases"),
        ])
    func pages(method: String, target: String) async throws {
        var answers: [String] = []
        for others in ["theirs", "third"] {
            let world = try await World(others: others)
            let before = try world.content()
            let call = HTTPCall(
                method: RequestMethod(method), target: target, headers: [.authorization: "Bearer mine"],
                body: Array((target.hasPrefix("/v3/kv") ? #"{"key":"AA==","range_end":"AA=="}"# : "{}").utf8))
            let answer = await world.handler.respond(to: call)
            let text = "\(answer.status.code) \(String(decoding: answer.bytes, as: UTF8.self))"
            #expect(!text.contains("secret") && !text.contains("c2VjcmV0"), "\(text)")
            answers.append(text)
            let after = try world.content()
            #expect(after == before)
        }
        #expect(answers[0] == answers[1])
    }
}

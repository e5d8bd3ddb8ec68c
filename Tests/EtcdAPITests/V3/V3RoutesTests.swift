import EtcdMessages
import GRPC
import NIOCore
import RegistryStore
import SwiftProtobuf
import Testing

@testable import EtcdAPI

@Suite("v3: routes and messages")
struct V3RoutesTests {
    private let api: V3Fixture

    init() throws { api = try V3Fixture() }

    private func call(_ path: String, _ request: ByteBuffer = ByteBuffer()) throws -> ByteBuffer {
        guard case .now(let answer) = try begin(path, request) else { throw Missing() }
        return answer
    }

    private func begin(_ path: String, _ request: ByteBuffer) throws -> GRPCResponse {
        switch try #require(api.v3.routes.methods[path]) {
        case .immediate(let body): return .now(try body(request, GRPCCall(path: path)))
        case .immediateOrLater(let body): return try body(request, GRPCCall(path: path))
        case .unary, .streaming: throw Missing()
        }
    }

    private func call<Request: Message, Response: Message>(_ path: String, _ request: Request) throws -> Response {
        try Messages.read(try call(path, try Messages.write(request)))
    }

    @Test("Hand-encoded responses equal those from message objects")
    func handWritten() throws {
        let put = EtcdPutRequest.put("k", "value") { $0.prevKv = true }
        let first: EtcdPutResponse = try call("/etcdserverpb.KV/Put", put)
        #expect(!first.hasPrevKv && first.header.revision == 2)
        let second: EtcdPutResponse = try call("/etcdserverpb.KV/Put", put)
        #expect(second.header == api.v3.context.header() && second.prevKv.text == "k=value")
        try api.put("k2", "", lease: try api.grant(60, id: -1))
        for change in [{ _ in }, { $0.keysOnly = true }, { $0.limit = 1 }, { $0.countOnly = true }]
            as [(inout EtcdRangeRequest) -> Void]
        {
            let request = EtcdRangeRequest.range("k", "l", change)
            let answer: EtcdRangeResponse = try call("/etcdserverpb.KV/Range", request)
            #expect(answer == (try api.v3.kv.range(request)))
        }
    }

    @Test("Operations on many keys run off the event loop and give the same result", arguments: [999, 1001])
    func manyKeys(count: Int) async throws {
        for number in 0..<count { try api.put("k\(number)", "value") }
        let range = EtcdRangeRequest.range("k", "l")
        var removal = EtcdDeleteRangeRequest.delete("k", "l")
        removal.prevKv = true
        let whole = try api.v3.kv.range(range)
        let requests = [
            ("Range", try Messages.write(range)),
            ("Txn", try Messages.write(EtcdTxnRequest.txn(then: [.range("k", "l")]))),
            ("DeleteRange", try Messages.write(removal)),
        ]
        for (method, request) in requests {
            let answer = try begin("/etcdserverpb.KV/\(method)", request)
            if case .now = answer { #expect(count == 999, "\(method)") } else { #expect(count == 1001, "\(method)") }
            let bytes = try await answer.bytes()
            switch method {
            case "Range": #expect(try Messages.read(bytes) == whole)
            case "Txn":
                let answer: EtcdTxnResponse = try Messages.read(bytes)
                #expect(answer.responses.first?.responseRange.kvs == whole.kvs)
            default:
                let answer: EtcdDeleteRangeResponse = try Messages.read(bytes)
                #expect(answer.deleted == Int64(count) && answer.prevKvs == whole.kvs)
            }
        }
    }

    @Test("A single key, a count and a page are served immediately, however many keys exist")
    func shortAnswers() throws {
        for number in 0..<1200 { try api.put("k\(number)") }
        let requests: [EtcdRangeRequest] = [
            .range("k7"), .range("k", "l") { $0.countOnly = true }, .range("k", "l") { $0.limit = 900 },
        ]
        for request in requests {
            let answer: EtcdRangeResponse = try call("/etcdserverpb.KV/Range", request)
            #expect(answer == (try api.v3.kv.range(request)))
        }
    }

    @Test("A response larger than a connection's buffer limit is rejected", arguments: [false, true])
    func hugeAnswers(inTransaction: Bool) async throws {
        for number in 0..<10 { try api.put("k\(number)", String(repeating: "x", count: 1 << 20)) }
        // Seven times ten MiB.
        let reads = Array(repeating: EtcdRequestOp.range("k", "l"), count: 7)
        let error = #expect(throws: GRPCStatus.self) {
            if inTransaction {
                _ = try api.txn(then: reads)
            } else {
                var room = ResponseSizeBudget(api.v3.context)
                for _ in 0..<7 { try room.take(10 << 20) }
            }
        }
        #expect(error?.code == .resourceExhausted)
    }

    @Test(
        "Varints are encoded as SwiftProtobuf encodes them",
        arguments: [0, 1, 127, 128, 16_383, 16_384, 1 << 32, .max, -1, .min] as [Int64])
    func varints(number: Int64) throws {
        var message = EtcdKeyValue()
        message.version = number
        var buffer = ByteBuffer()
        buffer.writeField(4, number)
        #expect(buffer == (try Messages.write(message)))
        #expect(WireSize.field(4, number) == buffer.readableBytes)
    }

    @Test("A node presents itself as a single-member cluster")
    func node() throws {
        let members: EtcdMemberListResponse = try call("/etcdserverpb.Cluster/MemberList", EtcdMemberListRequest())
        #expect(members.members.map(\.name) == ["test"] && members.header.revision == 0)
        // The wildcard address is omitted.
        #expect(members.members[0].clientUrls == ["http://127.0.0.1:2379"])
        let status: EtcdStatusResponse = try call("/etcdserverpb.Maintenance/Status", EtcdStatusRequest())
        #expect(status.leader == members.members[0].id && status.version == "3.4.23")
        #expect(Int64(status.raftIndex) == status.header.revision && status.dbSize > 0)
        let alarms: EtcdAlarmResponse = try call("/etcdserverpb.Maintenance/Alarm", EtcdAlarmRequest())
        #expect(alarms.alarms.isEmpty)
        let auth: EtcdAuthStatusResponse = try call("/etcdserverpb.Auth/AuthStatus", EtcdAuthStatusRequest())
        #expect(!auth.enabled)
        let health: EtcdHealthCheckResponse = try call("/grpc.health.v1.Health/Check", EtcdHealthCheckRequest())
        #expect(health.status == .serving)
    }

    @Test("Routine maintenance and user-listing calls succeed")
    func maintenance() throws {
        let users: EtcdUsersResponse = try call("/etcdserverpb.Auth/UserList", EtcdEmptyRequest())
        let roles: EtcdRolesResponse = try call("/etcdserverpb.Auth/RoleList", EtcdEmptyRequest())
        #expect(users.users.isEmpty && roles.roles.isEmpty)
        _ = try call("/etcdserverpb.Auth/AuthDisable")
        _ = try call("/etcdserverpb.Maintenance/Defragment")
        var disarm = EtcdAlarmRequest()
        disarm.action = .deactivate
        let alarms: EtcdAlarmResponse = try call("/etcdserverpb.Maintenance/Alarm", disarm)
        #expect(alarms.alarms.isEmpty)
    }

    @Test("Member URLs are the advertised ones, or else the address that the client connected to")
    func memberURLs() throws {
        func urls(advertised: [String]) throws -> [String] {
            let v3 = EtcdV3(
                keyspace: api.keyspace, advertised: advertised,
                etcdAddresses: { [EtcdAddress(host: "0.0.0.0", port: 2379)] })
            let path = "/etcdserverpb.Cluster/MemberList"
            guard case .immediate(let list)? = v3.routes.methods[path] else { throw Missing() }
            let arrival = try SocketAddress(ipAddress: "10.0.0.5", port: 2379)
            let answer: EtcdMemberListResponse = try Messages.read(
                try list(ByteBuffer(), GRPCCall(path: path, arrival: arrival)))
            return answer.members.flatMap(\.clientUrls)
        }
        #expect(try urls(advertised: []) == ["http://10.0.0.5:2379"])
        #expect(try urls(advertised: ["https://a.example:1"]) == ["https://a.example:1"])
    }

    @Test("The key space hash depends on the content at a revision")
    func hashes() async throws {
        let hash = KeyspaceHash(context: api.v3.context)
        func hashAt(_ revision: Int64) async throws -> UInt32 {
            var request = EtcdHashKVRequest()
            request.revision = revision
            return try await hash.upToRevision(request).hash
        }
        for number in 0..<1200 { try api.put("k\(number)", "value") }
        let revision = api.v3.context.header().revision
        let whole = try await hashAt(0)
        #expect(try await hashAt(revision) == whole)
        #expect(try await hash.ofAll(EtcdEmptyRequest()).hash == whole)
        try api.put("k1100", "other")
        #expect(try await hashAt(0) != whole)
        #expect(try await hashAt(revision) == whole)
        await #expect(throws: GRPCStatus.futureRevision) { _ = try await hashAt(revision + 2) }
    }

    @Test("Unsupported calls fail with an explanation, and never with Unavailable, which clients retry forever")
    func refusals() throws {
        var alarm = EtcdAlarmRequest()
        alarm.action = .activate
        let requests = [
            ("/etcdserverpb.Maintenance/Alarm", try Messages.write(alarm)),
            ("/etcdserverpb.Auth/Authenticate", ByteBuffer()),
        ]
        let refused = NodeServices.refused.flatMap { service, methods, _ in
            methods.map { ("/\(service)/\($0)", ByteBuffer()) }
        }
        for (path, request) in requests + refused {
            let error = #expect(throws: GRPCStatus.self, "\(path)") { try call(path, request) }
            #expect(error?.code == .failedPrecondition || error?.code == .unimplemented, "\(path)")
            let isNotFound = error?.message.hasSuffix("name not found") == true
            #expect(
                path.hasSuffix("Authenticate") || isNotFound || error?.message.hasPrefix("regdns: ") == true, "\(path)")
        }
    }

    @Test("Malformed messages are rejected", arguments: ["KV/Put", "KV/Range", "KV/Txn", "Lease/LeaseGrant"])
    func malformed(method: String) throws {
        let error = #expect(throws: GRPCStatus.self) {
            try call("/etcdserverpb.\(method)", ByteBuffer(bytes: [0x0a, 0x7f, 1]))
        }
        #expect(error?.code == .internalError)
    }
}

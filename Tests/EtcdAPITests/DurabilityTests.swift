import DNSWire
import EtcdMessages
import GRPC
import HTTPServer
import NIOCore
import RegdnsTestKit
import RegistryStore
import SwiftProtobuf
import Synchronization
import Testing

@testable import EtcdAPI

/// A fake disk that completes writes only when the test opens it.
private final class Disk: RegistryDurability {
    private struct State {
        var isOpen = false
        var error: RegistryError?
        var waiting: [@Sendable (RegistryError?) -> Void] = []
    }

    private let registry: Registry
    private let state = Mutex(State())
    private let room = Atomic(true)
    let settles = Atomic(0)

    init(_ registry: Registry) { self.registry = registry }

    var position: Int { registry.journalPosition }
    var isSettled: Bool { state.withLock { $0.isOpen && $0.error == nil } || position == 0 }
    var hasRoom: Bool {
        get { room.load(ordering: .relaxed) }
        set { room.store(newValue, ordering: .relaxed) }
    }

    func waitForRoom() async throws(RegistryError) {
        try await settle()
        hasRoom = true
    }

    func whenSettled(_ done: @escaping @Sendable (RegistryError?) -> Void) {
        settles.add(1, ordering: .relaxed)
        let answer = state.withLock { state -> RegistryError?? in
            if state.isOpen { return .some(state.error) }
            state.waiting.append(done)
            return nil
        }
        if let answer { done(answer) }
    }

    func open(_ error: RegistryError? = nil) {
        let waiting = state.withLock { state in
            (state.isOpen, state.error) = (true, error)
            defer { state.waiting = [] }
            return state.waiting
        }
        for done in waiting { done(error) }
    }
}

@Suite("With persistence, the etcd APIs respond to writes once they are durable", .timeLimit(.minutes(1)))
struct DurabilityTests {
    private let registry: Registry
    private let disk: Disk
    private let handler: EtcdHTTPHandler

    init() throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        registry = Registry(layout: layout, node: "test", origin: 7)
        registry.startJournal(maxCount: 100, isFullSnapshot: false)
        disk = Disk(registry)
        handler = EtcdHTTPHandler(keyspace: Keyspace(registry: registry, durability: disk))
    }

    private func begin(_ method: RequestMethod, _ path: String) -> Deferred<EtcdReply> {
        handler.begin(HTTPCall(method: method, target: path))
    }

    /// Returns the status of an immediate response, or else a function that waits for the response.
    private func status(_ replying: Deferred<EtcdReply>) -> (now: Int?, later: (@Sendable () async -> EtcdReply)?) {
        switch replying {
        case .now(let reply): (reply.status.code, nil)
        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): (nil, wait)
        }
    }

    @Test("v2: writes wait for the disk, including repeated ones; reads and errors do not")
    func v2() async throws {
        let put = status(begin(.put, "/v2/keys/a?value=1"))
        let wait = try #require(put.later)
        #expect(registry.entry(namespace: .default, key: Array("/a".utf8)) != nil)
        #expect(status(begin(.get, "/v2/keys/a")).now == 200)
        #expect(status(begin(.put, "/v2/keys/a?prevExist=false&value=2")).now == 412)
        let equal = try #require(status(begin(.put, "/v2/keys/a?value=1")).later)
        disk.open()
        #expect(await wait().status.code == 201)
        #expect(await equal().status.code == 200)
        #expect(status(begin(.put, "/v2/keys/a?value=1")).now == 200)
        #expect(status(begin(.delete, "/v2/keys/a")).now == 200, "the write has been persisted")
    }

    @Test("v2: a write that cannot be persisted returns 503 with Retry-After")
    func v2Failure() async throws {
        let wait = try #require(status(begin(.put, "/v2/keys/a?value=1")).later)
        disk.open(.unavailable(reason: "full", retryAfterSeconds: 1))
        let reply = await wait()
        #expect(reply.status.code == 503 && reply.headers[.retryAfter] == "1")
        registry.setPersistenceFailure(.unavailable(reason: "full", retryAfterSeconds: 1))
        #expect(status(begin(.put, "/v2/keys/b?value=1")).now == 503)
        #expect(registry.entry(namespace: .default, key: Array("/b".utf8)) == nil)
        // Repeating the write finds it applied, but still not persisted.
        let again = try #require(status(begin(.put, "/v2/keys/a?value=1")).later)
        #expect(await again().status.code == 503)
    }

    @Test("A write is not applied until the journal has room")
    func room() async throws {
        disk.hasRoom = false
        let before = registry.revision
        let wait = try #require(status(begin(.put, "/v2/keys/a?value=1")).later)
        #expect(registry.revision == before)
        disk.open()
        #expect(await wait().status.code == 201)
        #expect(registry.revision == before + 1)
    }

    private func call(_ method: String, _ request: [UInt8]) throws -> GRPCResponse {
        let path = "/etcdserverpb.\(method)"
        let call = GRPCCall(path: path)
        switch try #require(handler.routes.methods[path]) {
        case .immediateOrLater(let body): return try body(ByteBuffer(bytes: request), call)
        case .immediate(let body): return .now(try body(ByteBuffer(bytes: request), call))
        case .unary, .streaming: throw GRPCStatus(.internalError, "another kind of method")
        }
    }

    private func isNow(_ answer: GRPCResponse) -> Bool {
        if case .now = answer { return true }
        return false
    }

    @Test("v3: puts, deletes, transactions and leases wait; reads and compactions do not")
    func v3() async throws {
        var put = EtcdPutRequest()
        put.key = .init("a".utf8)
        var grant = EtcdLeaseGrantRequest()
        (grant.id, grant.ttl) = (7, 60)
        var revoke = EtcdLeaseRevokeRequest()
        revoke.id = 7
        var delete = EtcdDeleteRangeRequest()
        delete.key = .init("a".utf8)
        var operation = EtcdRequestOp()
        operation.requestPut = put
        var txn = EtcdTxnRequest()
        txn.success = [operation]
        var range = EtcdRangeRequest()
        range.key = .init("a".utf8)
        let writes: [(String, [UInt8])] = [
            ("KV/Put", try put.serializedBytes()), ("Lease/LeaseGrant", try grant.serializedBytes()),
            ("KV/DeleteRange", try delete.serializedBytes()), ("KV/Txn", try txn.serializedBytes()),
            ("Lease/LeaseRevoke", try revoke.serializedBytes()),
        ]
        var answers: [GRPCResponse] = []
        for (method, request) in writes {
            answers.append(try call(method, request))
            #expect(answers.last.map(isNow) == false, "\(method) got a response before it was persisted")
        }
        #expect(isNow(try call("KV/Range", try range.serializedBytes())))
        #expect(isNow(try call("KV/Txn", try EtcdTxnRequest().serializedBytes())))
        #expect(throws: GRPCStatus.self) { try call("Lease/LeaseRevoke", try revoke.serializedBytes()) }
        disk.open()
        for answer in answers { _ = try await answer.bytes() }
        #expect(disk.settles.load(ordering: .relaxed) == writes.count)
    }

    @Test("v3: a write that cannot be persisted fails with Unavailable")
    func v3Failure() async throws {
        var put = EtcdPutRequest()
        put.key = .init("a".utf8)
        disk.open(.unavailable(reason: "full", retryAfterSeconds: 1))
        // The second put finds the first one already applied.
        for _ in 0..<2 {
            let answer = try call("KV/Put", try put.serializedBytes())
            await #expect(throws: GRPCStatus(.unavailable, "regdns: full")) { try await answer.bytes() }
        }
    }
}

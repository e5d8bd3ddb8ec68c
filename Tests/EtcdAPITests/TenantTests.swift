import DNSWire
import EtcdMessages
import GRPC
import HTTPServer
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import EtcdAPI

/// Tests that each tenant has its own keys, directories, watches and leases.
struct TenantTests {
    private static let (red, blue) = (Namespace("red"), Namespace("blue"))

    private let api: EtcdFixture
    private let tenants: EtcdTenants

    init() throws {
        api = try EtcdFixture()
        tenants = EtcdTenants(api.handler, maxTenants: 2)
    }

    /// Sends a request as a tenant, and returns the status and the whole body.
    @discardableResult
    private func send(
        _ method: String, _ target: String, _ form: String = "", of tenant: Namespace
    ) async throws -> (status: Int, text: String) {
        let answer = await tenants.respond(to: Self.call(method, target, form), of: tenant)
        return (answer.status.code, try await text(of: answer))
    }

    /// Returns the whole body, even if it is streamed.
    private func text(of answer: HTTPResponse) async throws -> String {
        let text = GrowingBytes()
        switch answer.body {
        case .bytes(let bytes): await text.add(bytes)
        case .stream(let body): try await body { await text.add($0) }
        }
        return String(decoding: await text.bytes, as: UTF8.self)
    }

    private static func call(_ method: String, _ target: String, _ form: String = "") -> HTTPCall {
        HTTPCall(
            method: RequestMethod(method), target: target,
            headers: [.contentType: "application/x-www-form-urlencoded"], body: Array(form.utf8))
    }

    @Test("Each tenant has its own v2 keys, directories and leases")
    func v2() async throws {
        for tenant in [Self.red, Self.blue, .default] {
            #expect(try await send("PUT", "/v2/keys/a/b", "value=\(tenant.tenant)", of: tenant).status == 201)
        }
        try await send("PUT", "/v2/keys/only", "dir=true", of: Self.red)
        for tenant in [Self.red, Self.blue, .default] {
            let text = try await send("GET", "/v2/keys/?recursive=true", of: tenant).text
            #expect(text.contains(#""value":"\#(tenant.tenant)""#))
            #expect(text.contains(#""key":"/only""#) == (tenant == Self.red), "\(text)")
        }
        #expect(try await send("DELETE", "/v2/keys/a?recursive=true", of: Self.red).status == 200)
        #expect(try await send("GET", "/v2/keys/a/b", of: Self.red).status == 404)
        #expect(try await send("GET", "/v2/keys/a/b", of: Self.blue).status == 200)
        #expect(api.registry.counts().namespaces == 3)
    }

    @Test("A tenant's directory expires after a restart, even without a request from that tenant")
    func directoryEnds() async throws {
        try await send("PUT", "/v2/keys/d", "dir=true&ttl=5", of: Self.red)
        try await send("PUT", "/v2/keys/d/k", "value=1", of: Self.red)
        let later = EtcdTenants(
            EtcdHTTPHandler(keyspace: Keyspace(registry: api.registry, clock: api.clock.registryClock)))
        later.expireDirectories()
        #expect(api.registry.range(namespace: Self.red, lower: [], upper: nil).totalCount == 1)
        api.clock.advance(milliseconds: 5_000)
        later.expireDirectories()
        #expect(api.registry.range(namespace: Self.red, lower: [], upper: nil).totalCount == 0)
    }

    @Test("A watch sees only its own tenant's events, and resumes from the reported index")
    func watches() async throws {
        try await send("PUT", "/v2/keys/k", "value=1", of: Self.red)
        let answer = await tenants.respond(to: Self.call("GET", "/v2/keys/k?wait=true"), of: Self.red)
        let first = try #require(answer.headers[HeaderName("X-Etcd-Index")].flatMap { Int64($0) })
        #expect(first == api.registry.revision)
        try await send("PUT", "/v2/keys/k", "value=2", of: Self.blue)
        try await send("PUT", "/v2/keys/k", "value=3", of: .default)
        try await send("PUT", "/v2/keys/k", "value=4", of: Self.red)
        let heard = try await text(of: answer)
        #expect(heard.contains(#""value":"4""#) && !heard.contains(#""value":"3""#), "\(heard)")
        let past = try await send("GET", "/v2/keys/k?wait=true&waitIndex=\(first + 1)", of: Self.red).text
        #expect(past.contains(#""value":"4""#))
    }

    private actor GrowingBytes {
        var bytes: [UInt8] = []
        func add(_ more: [UInt8]) { bytes += more }
    }

    @Test("At the limit, the least recently used idle tenant is evicted")
    func bound() async throws {
        let third = Namespace("third")
        for form in ["value=0", "value=1&prevExist=true"] {
            try await send("PUT", "/v2/keys/k", form, of: Self.red)
        }
        api.clock.advance(milliseconds: 1)
        try await send("PUT", "/v2/keys/d", "dir=true&ttl=60", of: Self.blue)
        #expect(try await send("GET", "/v2/keys/", of: third).status == 200)
        #expect(tenants.counts == counts(open: 2, dropped: 1, refused: 0))
        // The evicted tenant's keys still exist.
        #expect(try await send("GET", "/v2/keys/k", of: Self.red).status == 200)
        #expect(tenants.counts == counts(open: 2, dropped: 2, refused: 0))
        var counters = EtcdCounters()
        tenants.add(to: &counters)
        #expect(counters.rememberedCreations == 0, "the message of a disabled API")
        let watch = await tenants.respond(to: Self.call("GET", "/v2/keys/k?wait=true"), of: Self.red)
        let refused = try await send("GET", "/v2/keys/", of: third)
        #expect(refused.status == 503 && refused.text.contains("namespaces: at most 2 can be active concurrently"))
        #expect(tenants.counts == counts(open: 2, dropped: 2, refused: 1))
        guard case .stream = watch.body else { throw Missing() }
        #expect(try await send("GET", "/v2/keys/", of: Namespace("a\nb")).status == 400)
    }

    /// A fake disk that stores notes and treats every write as durable immediately.
    private final class Notes: RegistryDurability {
        private let notes = Mutex<[[UInt8]: [UInt8]]>([:])
        let position = 0
        let isSettled = true
        let hasRoom = true

        func waitForRoom() async throws(RegistryError) {}
        func whenSettled(_ done: @escaping @Sendable (RegistryError?) -> Void) { done(nil) }
        func persist(note: [UInt8]?, of key: [UInt8]) { notes.withLock { $0[key] = note } }
        var persistedNotes: [[UInt8]: [UInt8]] { notes.withLock { $0 } }
    }

    @Test("Each tenant's createdIndex survives a restart, and notes of deleted keys are discarded")
    func creations() async throws {
        let notes = Notes()
        func start() -> EtcdTenants {
            EtcdTenants(
                EtcdHTTPHandler(
                    keyspace: Keyspace(registry: api.registry, durability: notes, clock: api.clock.registryClock)))
        }
        let tenants = start()
        func sendRequest(_ tenants: EtcdTenants, _ method: String, _ form: String, _ tenant: Namespace) async throws
            -> String
        {
            try await text(of: tenants.respond(to: Self.call(method, "/v2/keys/k", form), of: tenant))
        }
        var created: [Namespace: Substring] = [:]
        for tenant in [Self.red, Self.blue, .default] {
            _ = try await sendRequest(tenants, "PUT", "value=1", tenant)
            let answer = try await sendRequest(tenants, "PUT", "value=2&prevExist=true", tenant)
            created[tenant] = answer.split(separator: #""createdIndex":"#).dropFirst().first?.prefix { $0.isNumber }
        }
        #expect(notes.persistedNotes.count == 3)
        // Delete the key directly in the store, bypassing the tenant's v2 handler.
        try api.registry.apply([.delete(namespace: Self.blue, key: Array("/k".utf8))])
        let later = start()
        #expect(notes.persistedNotes.count == 2)
        for tenant in [Self.red, .default] {
            let index = try #require(created[tenant])
            #expect(try await sendRequest(later, "GET", "", tenant).contains(#""createdIndex":\#(index)}"#))
        }
    }

    private func counts(open: Int, dropped: Int, refused: Int) -> EtcdTenants.Counts {
        var counts = EtcdTenants.Counts()
        (counts.open, counts.dropped, counts.refused) = (open, dropped, refused)
        return counts
    }

    @Test("Opening a tenant does not advance the revision, even on a tagged node", arguments: [0, 3])
    func revisions(marker: UInt8) async throws {
        let api = try V3Fixture(marker: marker)
        try api.put("k")
        let revision = api.registry.revision
        let tenants = EtcdTenants(EtcdHTTPHandler(keyspace: api.keyspace, v3: api.v3))
        _ = await tenants.respond(to: Self.call("GET", "/v2/keys/"), of: Self.red)
        #expect(tenants.counts.open == 1 && api.registry.revision == revision)
    }

    // MARK: v3

    private func v3(_ tenant: Namespace) -> EtcdV3 {
        EtcdV3(keyspace: Keyspace(registry: api.registry, namespace: tenant, clock: api.clock.registryClock))
    }

    @Test("Two tenants can use the same lease number independently")
    func leases() throws {
        let fixtures = [v3(.default), v3(Self.red), v3(Self.blue)]
        var grant = EtcdLeaseGrantRequest()
        (grant.id, grant.ttl) = (7, 60)
        var revoke = EtcdLeaseRevokeRequest()
        revoke.id = 7
        for api in fixtures {
            #expect(try api.lease.grant(grant).id == 7)
            #expect(throws: GRPCStatus.leaseExists) { try api.lease.grant(grant) }
            _ = try api.kv.put(.put("k", "v", lease: 7))
            #expect(try api.kv.range(.range("k")).kvs.map(\.lease) == [7])
            #expect(try api.lease.leases(EtcdLeaseLeasesRequest()).leases.map(\.id) == [7])
        }
        // The default tenant's lease numbers are also their IDs on disk and between nodes.
        #expect(api.registry.leases(in: .default) == [LeaseID(7)])
        _ = try fixtures[1].lease.revoke(revoke)
        #expect(throws: GRPCStatus.leaseNotFound) { try fixtures[1].lease.revoke(revoke) }
        #expect(throws: GRPCStatus.leaseNotFound) { try fixtures[1].kv.put(.put("k", "v", lease: 7)) }
        for (api, count) in zip(fixtures, [1, 0, 1]) { #expect(try api.kv.range(.range("k")).kvs.count == count) }
    }

    @Test("A tenant cannot use another tenant's lease")
    func leasesOfOthers() throws {
        let (red, blue) = (v3(Self.red), v3(Self.blue))
        var grant = EtcdLeaseGrantRequest()
        grant.ttl = 60
        let lease = try red.lease.grant(grant).id
        var keepAlive = EtcdLeaseKeepAliveRequest()
        keepAlive.id = lease
        var timeToLiveRequest = EtcdLeaseTimeToLiveRequest()
        timeToLiveRequest.id = lease
        #expect(
            try red.lease.keepAlive(keepAlive).ttl == 60 && red.lease.timeToLive(timeToLiveRequest).grantedTtl == 60)
        #expect(try blue.lease.keepAlive(keepAlive).ttl == 0 && blue.lease.timeToLive(timeToLiveRequest).ttl == -1)
        #expect(throws: GRPCStatus.leaseNotFound) { try blue.kv.put(.put("k", "v", lease: lease)) }
    }

    @Test("Compaction affects only the calling tenant, unless it is the default tenant")
    func compaction() throws {
        let (own, red, blue) = (v3(.default), v3(Self.red), v3(Self.blue))
        var revisions: [Int64] = []
        for _ in 0..<4 {
            for api in [red, blue] { revisions.append(try api.kv.put(.put("k", "v")).header.revision) }
        }
        func past(_ api: EtcdV3, _ revision: Int64) throws -> Int {
            try api.kv.range(.range("k") { $0.revision = revision }).kvs.count
        }
        var compact = EtcdCompactionRequest()
        compact.revision = revisions[4]
        _ = try red.kv.compact(compact)
        #expect(throws: GRPCStatus.compacted) { try past(red, revisions[2]) }
        #expect(try past(red, revisions[4]) == 1 && past(blue, revisions[2]) == 1 && past(own, revisions[2]) == 0)
        compact.revision = revisions[6]
        _ = try own.kv.compact(compact)
        #expect(throws: GRPCStatus.compacted) { try past(blue, revisions[2]) }
        #expect(try past(blue, revisions[6]) == 1)
    }
}

import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import NIOEmbedded
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: leases")
struct V3LeaseTests {
    private let api: V3Fixture

    init() throws { api = try V3Fixture() }

    private func granted(_ seconds: Int64, id: Int64 = 0) throws(GRPCStatus) -> EtcdLeaseGrantResponse {
        var request = EtcdLeaseGrantRequest()
        request.ttl = seconds
        request.id = id
        return try api.v3.lease.grant(request)
    }

    private func revoke(_ id: Int64) throws(GRPCStatus) -> EtcdLeaseRevokeResponse {
        var request = EtcdLeaseRevokeRequest()
        request.id = id
        return try api.v3.lease.revoke(request)
    }

    private func keepAlive(_ id: Int64) throws(GRPCStatus) -> EtcdLeaseKeepAliveResponse {
        var request = EtcdLeaseKeepAliveRequest()
        request.id = id
        return try api.v3.lease.keepAlive(request)
    }

    @Test(
        "The granted TTL is the requested one, raised to the minimum",
        arguments: [(-9, 2), (0, 2), (1, 2), (2, 2), (60, 60), (9_000_000_000, 9_000_000_000)] as [(Int64, Int64)])
    func grant(requested: Int64, granted: Int64) throws {
        let lease = try self.granted(requested)
        #expect(lease.ttl == granted && lease.id > 0)
        #expect(try api.timeToLive(lease.id).grantedTtl == granted)
    }

    @Test("Excessive TTLs, duplicate IDs and unknown leases are rejected")
    func refusals() throws {
        #expect(throws: GRPCStatus.leaseTooLong) { try granted(9_000_000_001) }
        #expect(throws: GRPCStatus.leaseTooLong) { try granted(.max) }
        #expect(try granted(60, id: -5).id == -5)
        #expect(throws: GRPCStatus.leaseExists) { try granted(60, id: -5) }
        #expect(throws: GRPCStatus.leaseNotFound) { try revoke(7) }
        #expect(throws: GRPCStatus.leaseNotFound) { try revoke(0) }
        #expect(throws: GRPCStatus.leaseNotFound) { try api.put("k", "v", lease: 7) }
        let unknown = try api.timeToLive(7)
        #expect(unknown.ttl == -1 && unknown.grantedTtl == 0 && unknown.id == 7)
        #expect(try keepAlive(7).ttl == 0)
    }

    @Test("In a cluster, only this node's own leases are reported as expired", arguments: [UInt8(1), 77, 255])
    func elsewhere(marker: UInt8) throws {
        var configuration = EtcdV3Configuration()
        configuration.isGossipEnabled = true
        let api = try V3Fixture(configuration: configuration, marker: marker)
        func keepAlive(_ id: Int64) throws(GRPCStatus) -> Int64 {
            var request = EtcdLeaseKeepAliveRequest()
            request.id = id
            return try api.v3.lease.keepAlive(request).ttl
        }
        let own = try api.grant(60)
        #expect(own > 0 && own >> 55 == Int64(marker))
        #expect(try keepAlive(own) == 60)
        api.clock.advance(milliseconds: 61_000)
        api.registry.expireDue()
        #expect(try keepAlive(own) == 0)
        for foreign in [0, 7, -5, own ^ 1 << 55] {
            #expect(throws: GRPCStatus.leaseOnAnotherNode) { try keepAlive(foreign) }
        }
        // A client-chosen ID works regardless of its tag bits.
        _ = try api.grant(60, id: 7)
        #expect(try keepAlive(7) == 60)
    }

    @Test("Revoking deletes the keys in one revision, and uses no revision if there are none")
    func revoking() throws {
        let lease = try granted(60).id
        for key in ["b", "a"] { try api.put(key, "v", lease: lease) }
        try api.put("c", "v", lease: lease)
        try api.put("c", "v")
        #expect(try api.timeToLive(lease).keys == ["a".data, "b".data])
        #expect(try revoke(lease).header.revision == 6)
        #expect(try api.range("a", "z").kvs.map(\.text) == ["c=v"])
        #expect(try revoke(try granted(60).id).header.revision == 6)
    }

    @Test("A lease lives while it is renewed, and then expires with its keys")
    func expiry() throws {
        let lease = try granted(10).id
        try api.put("k", "v", lease: lease)
        api.wait(seconds: 8)
        #expect(try api.timeToLive(lease).ttl == 2)
        #expect(try keepAlive(lease).ttl == 10)
        api.wait(seconds: 8)
        #expect(try api.range("k").count == 1)
        api.wait(seconds: 3)
        #expect(try api.range("k").count == 0)
        #expect(try api.timeToLive(lease).ttl == -1)
    }

    @Test("A v2 TTL is a lease that can be queried, renewed and revoked, but is not listed")
    func ownLease() throws {
        try api.registry.apply([
            .put(namespace: .default, key: [107], value: .bytes([118]), lease: .own(milliseconds: 10_000))
        ])
        let lease = try #require(try api.range("k").kvs.first).lease
        let shared = try granted(60).id
        let listed = try api.v3.lease.leases(EtcdLeaseLeasesRequest()).leases.map(\.id)
        #expect(listed == [shared])
        api.wait(seconds: 8)
        #expect(try keepAlive(lease).ttl == 10)
        api.wait(seconds: 8)
        #expect(try api.timeToLive(lease).ttl == 2)
        #expect(try revoke(lease).header.revision == 3)
        #expect(try api.range("k").kvs.isEmpty)
    }

    @Test("Leases are listed in order of expiry")
    func list() throws {
        let long = try granted(100).id
        let short = try granted(5).id
        #expect(try api.v3.lease.leases(EtcdLeaseLeasesRequest()).leases.map(\.id) == [short, long])
    }

    @Test("A keep-alive stream responds immediately, and is closed if the client does not read")
    func stream() throws {
        var configuration = EtcdV3Configuration()
        configuration.maxUnreadResponses = 3
        let api = try V3Fixture(configuration: configuration)
        let lease = try api.grant(60)
        let stream = FakeStream(loop: EmbeddedEventLoop())
        let handler = KeepAliveStream(stream: stream, service: api.v3.lease)
        func sendRequest(_ id: Int64) throws {
            var request = EtcdLeaseKeepAliveRequest()
            request.id = id
            handler.received(try Messages.write(request))
        }
        for id in [lease, 9] { try sendRequest(id) }
        let answers: [EtcdLeaseKeepAliveResponse] = try stream.takeBytes().map { try Messages.read($0) }
        #expect(answers.map(\.ttl) == [60, 0] && answers.map(\.id) == [lease, 9])
        stream.isWritable = false
        for _ in 0..<5 { try sendRequest(lease) }
        #expect(stream.takeBytes().count == 3)
        #expect(stream.status?.code == .resourceExhausted)
        #expect(api.v3.counters.streamsUnread == 1)
        handler.received(ByteBuffer(bytes: [0xff, 0xff]))
        #expect(stream.status?.code == .internalError)
        handler.endOfRequests()
        #expect(stream.status == .ok)
    }
}

import Basics
import DNSWire
import EtcdMessages
import GRPC
import HTTPServer
import NIOEmbedded
import RegdnsTestKit
import RegistryStore
import SwiftProtobuf
import Testing

@testable import EtcdAPI

@Suite("One tenant cannot exhaust or disturb what others use")
struct TenantIsolationTests {
    /// A node with several tenants.
    private struct Node {
        let clock = VirtualClock()
        let registry: Registry
        let base: Keyspace

        init(marker: UInt8 = 0, historyBytes: Int = 64 << 20, capacity: Int = -1, origin: UInt64 = 7) throws {
            var limits = RegistryLimits()
            limits.hasTenants = true
            limits.namespaceCapacity = capacity
            registry = Registry(
                layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n\(origin)",
                origin: origin, limits: limits, clock: clock.registryClock)
            base = Keyspace(
                registry: registry, numbers: RevisionNumbers(startUnixMilliseconds: 1).tagged(marker),
                shared: SharedLimits(limits, historyBytes: historyBytes), clock: clock.registryClock)
        }

        func keyspace(_ tenant: String, watches: Int = 16_384) -> Keyspace {
            tenant == "default"
                ? base
                : Keyspace(
                    registry: registry, namespace: Namespace(tenant), numbers: base.numbers, watches: watches,
                    shared: base.shared, clock: clock.registryClock)
        }

        func v3(_ tenant: String) -> EtcdV3 { EtcdV3(keyspace: keyspace(tenant)) }
    }

    @discardableResult
    private func set(_ key: String, bytes: Int = 1, in keyspace: Keyspace) throws(V2Error) -> Int64 {
        try keyspace.write(.set(Array(key.utf8), KeyspaceWrite(value: Array(repeating: 97, count: bytes)))).index
    }

    private func watch(_ keyspace: Keyspace, since: Int64 = 0) throws(V2Error) -> EtcdEventStream {
        try keyspace.watch([], recursive: true, stream: false, since: UInt64(since)).events
    }

    // MARK: History

    @Test("All v2 histories share one memory limit, and the largest are trimmed first")
    func historyMemory() async throws {
        let node = try Node(historyBytes: 100_000)
        let quiet = node.keyspace("quiet")
        let first = try set("/k", in: quiet)
        for number in 0..<8 {
            let busy = node.keyspace("busy\(number)")
            var indices: [Int64] = []
            for _ in 0..<20 { indices.append(try set("/k", bytes: 10_000, in: busy)) }
            #expect((1...100_000).contains(node.base.shared.history.bytes))
            #expect(throws: V2Error.self) { try watch(busy, since: indices[0]) }
        }
        #expect(try await watch(quiet, since: first).next() != nil)
    }

    @Test("A history that lost all its events rejects watches from them, and a closed one frees its memory")
    func emptiedHistory() throws {
        let node = try Node(historyBytes: 1_000)
        do {
            let keyspace = node.keyspace("a")
            let index = try set("/k", bytes: 2_000, in: keyspace)
            #expect(throws: V2Error.self) { try watch(keyspace, since: index) }
            _ = try watch(keyspace, since: index + 1)
            try set("/small", in: keyspace)
            #expect(node.base.shared.history.bytes > 0)
        }
        node.registry.removeObservers(of: Namespace("a"))
        #expect(node.base.shared.history.bytes == 0)
    }

    @Test("The tenants of a listener use the default tenant's limits")
    func tenantsShareLimits() throws {
        let node = try Node()
        let tenants = EtcdTenants(EtcdHTTPHandler(keyspace: node.base))
        try set("/k", bytes: 5_000, in: try tenants.handlerReference(for: Namespace("a")).handler.keyspace)
        #expect(tenants.defaultHandler.counters.historyBytes > 5_000)
    }

    // MARK: Revisions

    @Test("Watches from distant revisions leave other tenants' history readable", arguments: [0, 3] as [UInt8])
    func distantWatches(marker: UInt8) throws {
        let node = try Node(marker: marker)
        let (a, b) = (node.v3("a"), node.v3("b"))
        let revision = try b.kv.put(.put("k", "1")).header.revision
        let client = WatchClient(a, on: EmbeddedEventLoop())
        for step in Int64(1)...70 {
            let distant = marker == 0 ? step << 45 : revision + step << 32
            try client.create("x", start: distant)
            #expect(try client.responses().last?.canceled == true)
            #expect(throws: V2Error.self) { try watch(a.context.keyspace, since: distant) }
        }
        #expect(node.registry.revision == revision)
        // The default tenant does move the counter.
        for step in Int64(1)...70 {
            let distant = marker == 0 ? step << 45 : revision + step << 32
            #expect(throws: V2Error.self) { try watch(node.base, since: distant) }
            #expect(node.registry.revision > distant)
        }
        #expect(try b.kv.range(.range("k") { $0.revision = revision }).count == 1)
        #expect(node.registry.canFollow(fromRevision: revision + 1))
    }

    @Test("In a cluster, a tenant's client that comes from another node gets a greater revision")
    func movingClient() throws {
        let (here, there) = (try Node(marker: 200), try Node(marker: 3))
        let revision = try set("/k", in: there.keyspace("b"))
        let (source, target) = (here.keyspace("a"), there.keyspace("a"))
        for _ in 0..<70 {
            here.clock.advance(milliseconds: 2_000)
            let requested = try set("/k", in: source) + 1
            let error = try #require(throws: V2Error.self) { try watch(target, since: requested) }
            #expect(error.index > requested)
        }
        #expect(there.registry.status(ofRevision: revision) == .known)
    }

    // MARK: Watches

    @Test("A tenant gets half of the free watches")
    func watchShares() throws {
        let node = try Node()
        let (a, b) = (node.keyspace("a", watches: 8), node.keyspace("b", watches: 8))
        var held = (0..<8).compactMap { _ in try? watch(a) }
        #expect(held.count == 4 && a.history.counts.refused == 4)
        _ = try watch(b)
        held = []
        _ = try watch(a)

        var configuration = EtcdV3Configuration()
        configuration.maxWatchers = 8
        let services = [a, b].map { EtcdV3(keyspace: $0, configuration: configuration) }
        let clients = services.map { WatchClient($0, on: EmbeddedEventLoop()) }
        for client in clients { for _ in 0..<8 { try client.create("k") } }
        #expect(services.map(\.counters.watchers) == [4, 2])
        clients[0].handler.closed()
        for _ in 0..<8 { try clients[1].create("k") }
        #expect(services.map(\.counters.watchers) == [0, 4])
    }

    // MARK: Capacity

    @Test("Plain keys and directories count towards the namespace capacity")
    func capacity() throws {
        let node = try Node(capacity: 1)
        let a = node.v3("a")
        let keyspace = a.context.keyspace
        try set("/implicit/k", in: keyspace)
        let error = try #require(throws: V2Error.self) { try set("/more", in: keyspace) }
        let status = try #require(throws: GRPCStatus.self) { try a.kv.put(.put("more")) }
        #expect(error.code == .storeFull && status.code == .resourceExhausted)
        let directory = KeyspaceWrite(value: [], directory: true)
        _ = try keyspace.write(.set(Array("/d1".utf8), directory))
        #expect(throws: V2Error.self) { try keyspace.write(.set(Array("/d2".utf8), directory)) }
        _ = try keyspace.write(.delete(Array("/implicit".utf8), directory: true, recursive: true))
        try set("/more", in: keyspace)
    }

    // MARK: Leases

    /// The mask of the released mapping from lease numbers to store IDs.
    private func mask(_ tenant: String) -> Int64 {
        tenant == "default" ? 0 : Int64(bitPattern: FNV1a(tenant.utf8).value & (1 << 55 - 1))
    }

    private func grant(_ number: Int64, by service: EtcdV3, seconds: Int64 = 60) throws(GRPCStatus) -> Int64 {
        try service.lease.grant(.with { ($0.id, $0.ttl) = (number, seconds) }).id
    }

    @Test("A tenant cannot take another's lease number", arguments: [("a", "b"), ("a", "default"), ("default", "b")])
    func leaseNumbers(first: String, second: String) throws {
        let node = try Node()
        let (a, b) = (node.v3(first), node.v3(second))
        let colliding = 4711 ^ mask(first) ^ mask(second)
        #expect(try grant(colliding, by: a, seconds: 600) == colliding)
        #expect(try grant(4711, by: b) == 4711)
        #expect(throws: GRPCStatus.leaseExists) { try grant(4711, by: b) }
        _ = try b.kv.put(.put("k", "v", lease: 4711))
        _ = try a.lease.revoke(.with { $0.id = colliding })
        // A service that is created later, as after a restart, reads the alias from the store.
        for service in [b, EtcdV3(keyspace: b.context.keyspace)] {
            #expect(throws: GRPCStatus.leaseExists) { try grant(4711, by: service) }
            #expect(try service.kv.range(.range("k")).kvs.map(\.lease) == [4711])
            #expect(try service.kv.txn(.txn(if: [.compare("k", .lease, .equal, .lease(4711))])).succeeded)
            #expect(try service.lease.leases(EtcdLeaseLeasesRequest()).leases.map(\.id) == [4711])
            #expect(try service.lease.keepAlive(.with { $0.id = 4711 }).ttl == 60)
            #expect(try service.lease.timeToLive(.with { ($0.id, $0.keys) = (4711, true) }).keys == ["k".data])
        }
        let revision = node.registry.revision
        node.clock.advance(milliseconds: 61_000)
        _ = node.registry.expireDue()
        #expect(node.registry.counts().entries == 0 && node.registry.inconsistency == nil)
        #expect(try b.kv.range(.range("k") { $0.revision = revision }).kvs.map(\.lease) == [4711])
        #expect(try grant(4711, by: b) == 4711)
    }

    @Test("Lease IDs stored by earlier releases keep their numbers")
    func storedLeaseIDs() throws {
        let node = try Node()
        _ = try node.registry.grantLease(id: LeaseID(4711 ^ mask("b")), milliseconds: 60_000, in: Namespace("b"))
        let b = node.v3("b")
        #expect(try b.lease.keepAlive(.with { $0.id = 4711 }).ttl == 60)
        #expect(try grant(7, by: b) == 7 && node.registry.lease(LeaseID(7 ^ mask("b"))) != nil)
    }
}

import EtcdAPI
import EtcdMessages
import HTTPServer
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

/// Tests where the cluster stores tenants' keys, without a cluster.
struct TenantKeyMappingTests {
    private static let root = "/p/_regdns/tenants/"
    private let keys = ClusterKeyMapping(
        range: KeyRange(prefix: Array("/p/".utf8)),
        mappings: [
            MirrorKeyMapping(
                namespace: Namespace.default.with(.directories), prefix: Array("dir/p/".utf8),
                storePrefix: Array("/p/_regdns/directories/".utf8))
        ], tenants: Array(root.utf8))

    private func text(_ bytes: [UInt8]?) -> String? { bytes.map { String(decoding: $0, as: UTF8.self) } }

    @Test(
        "A tenant's name is encoded as one path component",
        arguments: [
            ("team", "team"), ("a/b", "a%2Fb"), ("..", "%2E%2E"), ("é", "%C3%A9"), ("a%2Fb", "a%252Fb"),
            ("etcd v2 directories", "etcd%20v2%20directories"),
        ])
    func names(tenant: String, part: String) {
        for (kind, name) in [
            (Namespace.Kind.registrations, "keys"), (.directories, "directories"), (.definitions, "definitions"),
        ] {
            let namespace = Namespace(tenant, kind)
            for key in ["/p/local/a", "x", "/", "//"] {
                let remote = keys.remote(namespace, Array(key.utf8))
                #expect(text(remote) == "\(Self.root)\(part)/\(name)/\(key)")
                let local = keys.local(remote ?? [])
                #expect(local.namespace == namespace && local.key == Array(key.utf8))
            }
        }
    }

    @Test(
        "A key that regdns would not write stays in the default namespace",
        arguments: [
            "team", "team/keys", "team/keys/", "team/other/a", "default/keys/a", "te%61m/keys/a", "/keys/a",
            "a b/keys/a",
        ])
    func unmappedPath(path: String) {
        let key = Array((Self.root + path).utf8)
        #expect(keys.local(key).namespace == .default && keys.local(key).key == key)
        #expect(keys.remote(.default, key) == key)
    }

    @Test("A tenant's ranges cover only its keys, and the default tenant's ranges exclude them")
    func ranges() {
        let spans = keys.remote(Namespace("t"), KeyRange(lower: [], upper: nil))
        #expect(spans == [KeyRange(prefix: Array("\(Self.root)t/keys/".utf8))])
        let part = keys.remote(Namespace("t"), KeyRange(lower: [0x61], upper: [0x62]))
        #expect(part.map { text($0.lower) } == ["\(Self.root)t/keys/a"])
        #expect(part.map { text($0.upper) } == ["\(Self.root)t/keys/b"])
        let own = keys.remote(.default, .all)
        #expect(own.count == 3 && !own.contains { $0.contains(Array("\(Self.root)t/keys/a".utf8)) })
    }

    @Test("Batches list the default tenant first, and tenants' keys before their directories")
    func order() {
        let (a, b) = (Namespace("a"), Namespace("b"))
        let directories = [Namespace.default, a, b].map { $0.with(.directories) }
        #expect(
            keys.ordered(Set([b, a, .default] + directories))
                == [.default, directories[0], a, b, directories[1], directories[2]])
    }
}

/// Tests tenants with an etcd cluster as the store.
@Suite("Tenants in a real cluster", .serialized)
struct ClusterTenantTests {
    private static let team = Namespace("team/é")
    private static let tenantPrefix = "/skydns/_regdns/tenants/team%2F%C3%A9/"

    private static func configure(_ configuration: inout EtcdStoreConfiguration) {
        configuration.keyMappings = Keyspace.keyMappings(below: configuration.prefix)
        configuration.tenants = EtcdStoreConfiguration.tenants(below: configuration.prefix)
    }

    private func registration(_ fixture: StoreFixture, _ id: String, in namespace: Namespace) -> Intent {
        let wish = fixture.registration("web", id, tags: ["blue"], lease: .own(milliseconds: 60_000))
        guard case .put(_, let key, let value, let lease, _) = wish else { return wish }
        return .put(namespace: namespace, key: key, value: value, lease: lease)
    }

    @Test("A tenant's registrations are isolated on every node that mirrors the cluster")
    func registrations() async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        let local = try StoreFixture([cluster.members[0].endpoint], adjust: Self.configure)
        let remote = try StoreFixture([cluster.members[0].endpoint], adjust: Self.configure)
        for fixture in [local, remote] { try await fixture.untilLive() }

        try await local.store.apply([registration(local, "i", in: .default)])
        let before = try await probe.range("/").kvs
        try await local.store.apply([registration(local, "i", in: Self.team)])
        let entry = try #require(local.registry.entry(namespace: Self.team, id: "i"))
        #expect(entry.storedValue == nil && entry.key == local.key("web/i"))
        let after = try await probe.range("/").kvs
        #expect(after.filter { kv in before.contains { $0.key == kv.key } } == before)
        let added = after.filter { kv in !before.contains { $0.key == kv.key } }
        #expect(
            added.map { String(decoding: $0.key, as: UTF8.self) } == [
                "\(Self.tenantPrefix)keys//skydns/local/skydns/web/i"
            ])

        // The other node has not seen this tenant before.
        try await remote.until("the tenant") { remote.registry.entry(namespace: Self.team, id: "i") != nil }
        #expect(remote.registry.instances(namespace: .default).count == 1)
        #expect(remote.registry.counts().namespaces == 2)
        try await remote.store.renew(namespace: Self.team, id: "i")

        // Registering again reuses the lease, which belongs to the tenant.
        try await remote.store.apply([registration(remote, "i", in: Self.team)])
        let lease = try #require(remote.registry.entry(namespace: Self.team, id: "i")?.lease)
        #expect(lease == entry.lease)
        await #expect(throws: RegistryError.unknownLease(lease)) { _ = try await local.store.keepAlive(lease) }
        #expect(try await local.store.keepAlive(lease, in: Self.team).namespace == Self.team)

        try await remote.store.apply([.deleteRange(namespace: Self.team, lower: [], upper: nil)])
        #expect(try await probe.range("/").kvs == before)
        for fixture in [local, remote] {
            try await fixture.until("the end") { fixture.registry.namespaces() == [.default] }
            try await fixture.untilEqual(probe)
            await fixture.stop()
        }
    }

    @Test("A node that starts later loads all tenants and follows their changes")
    func lists() async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        _ = try await probe.put("\(Self.tenantPrefix)keys/a", "1")
        _ = try await probe.put("/skydns/a", "1")
        let fixture = try StoreFixture([cluster.members[0].endpoint], adjust: Self.configure)
        try await fixture.untilLive()
        #expect(fixture.registry.entry(namespace: Self.team, key: [0x61]) != nil)
        _ = try await probe.delete("\(Self.tenantPrefix)keys/a")
        try await fixture.until("the deletion") { fixture.registry.entry(namespace: Self.team, key: [0x61]) == nil }
        try await fixture.untilEqual(probe)
        await fixture.stop()
    }

    @Test("A range delete removes stray keys under the tenants' prefix, but not tenants' keys")
    func strays() async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        let retained = "\(Self.tenantPrefix)keys/a"
        for key in [retained, "/skydns/_regdns/tenants/stray", "/skydns/a"] { _ = try await probe.put(key, "1") }
        let fixture = try StoreFixture([cluster.members[0].endpoint], adjust: Self.configure)
        try await fixture.untilLive()
        let receipt = try await fixture.store.apply([
            .deleteRange(namespace: .default, lower: Array(StoreFixture.prefix.utf8), upper: nil)
        ])
        #expect(receipt.changes.count == 2)
        #expect(try await probe.range("/").kvs.map { String(decoding: $0.key, as: UTF8.self) } == [retained])
        try await fixture.untilEqual(probe)
        await fixture.stop()
    }

    @Test("A tenant can use the v2 API on its part of the cluster, including expiring directories")
    func v2() async throws {
        let cluster = try await EtcdCluster(1)
        let fixture = try StoreFixture([cluster.members[0].endpoint], adjust: Self.configure)
        try await fixture.untilLive()
        let keyspace = Keyspace(registry: fixture.registry, writer: fixture.store, numbers: .clusters)
        let tenants = EtcdTenants(EtcdHTTPHandler(keyspace: keyspace, proxy: fixture.store.proxyRoutes))
        func send(_ method: String, _ target: String, _ form: String = "") async -> HTTPResponse {
            await tenants.respond(
                to: HTTPCall(
                    method: RequestMethod(method), target: target,
                    headers: [.contentType: "application/x-www-form-urlencoded"], body: Array(form.utf8)),
                of: Self.team)
        }
        #expect(await send("PUT", "/v2/keys/d", "dir=true&ttl=1").status.code == 201)
        #expect(await send("PUT", "/v2/keys/d/k", "value=1").status.code == 201)
        #expect(await send("GET", "/v2/keys/d/k").status.code == 200)
        #expect(fixture.registry.range(namespace: .default, lower: [], upper: nil).totalCount == 0)
        // The cluster's v3 API has no tenants.
        #expect(await send("POST", "/v3/kv/range", #"{"key":"AA=="}"#).status.code == 412)
        try await fixture.until("the directory's end") {
            _ = await tenants.expireDirectories(through: fixture.store)
            return fixture.registry.range(namespace: Self.team, lower: [], upper: nil).totalCount == 0
        }
        await fixture.stop()
    }
}

import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

/// A key that a scoped token wrote never joins the names of another service.
@Suite struct ConfinedKeyTests {
    private static func key(_ path: String) -> [UInt8] { Array("/skydns/local/skydns/\(path)".utf8) }

    private static func put(_ path: String, _ number: Int) -> Intent {
        let value = Array(#"{"host":"10.0.0.\#(number)"}"#.utf8)
        return .put(namespace: .default, key: key(path), value: .bytes(value), lease: .permanent)
    }

    private static func confine(_ path: String, levels: Int = 1) -> Intent {
        ConfinedKey(key: key(path), levels: levels).put(in: .default)
    }

    @Test(
        arguments: [
            ("pay", "pay/shop/x1", "pay"), ("pay", "pay/i1/shop/x1", "i1.pay"), ("pay", "v1/pay/shop/x1", "pay.v1"),
            ("pay", "v1/pay/i1/shop/x1", "i1.pay.v1"), ("pay", "_tcp/_pay/shop/x1", "_pay._tcp"),
            ("PAY", "pay/shop/x1", "pay"), ("pay", "PAY/shop/x1", "pay"), ("my.pay", "my-pay/shop/x1", "my-pay"),
            ("my.pay", "my-pay/i1/shop/x1", "i1.my-pay"), ("pay", "pay/shop/x1", "*.pay"),
            ("pay", "pay/i1/x1", "i1.pay"),
        ], [[0, 1, 2], [2, 1, 0], [1, 2, 0], [0, 2, 1]])
    func theOrderOfWritesDoesNotMatter(names: (service: String, path: String, name: String), order: [Int]) throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        for step in order {
            if step == 2 {
                try server.add(names.service, 1, tags: ["v1"])
            } else {
                try server.registry.apply([step == 0 ? Self.confine(names.path) : Self.put(names.path, 6)])
            }
            _ = try (server.numbers(names.name), snapshotter.snapshot())
        }
        #expect(try server.numbers(names.name) == [1])
        #expect(try !snapshotter.snapshot().texts(at: names.name + ".skydns.local").contains("A 10.0.0.6"))
        try server.add(names.service, 1, tags: ["v1"], status: "DOWN")
        // The last path is also a name of the key's own service.
        if names.path != "pay/i1/x1" { #expect(try server.numbers(names.name) ?? [] == []) }
    }

    @Test(arguments: [
        ("pay/_site/west/shop/x1", "west._site.pay"), ("pay/_SITE/west/x1", "west._site.pay"),
        ("pay/_zone/a", "a._zone.pay"), ("DNS/ns/shop/x1", "ns.dns"), ("_dns/site/west/shop/x1", "west.site.dns"),
    ])
    func aGeneratedNameHasNoConfinedKey(path: String, name: String) throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        try server.registry.apply([Self.put(path, 6)])
        #expect(try server.numbers(name) == [6])
        _ = try snapshotter.snapshot()
        try server.registry.apply([Self.confine(path)])
        #expect(try server.numbers(name) ?? [] == [])
        #expect(try !snapshotter.snapshot().texts(at: name + ".skydns.local").contains("A 10.0.0.6"))
    }

    @Test func aDirectoryThatIsNoServiceReturnsItsKeys() throws {
        let server = try ViewHarness()
        let paths = ["east/prod/shop/x1", "east/prod/pay/x1"]
        try server.registry.apply([Self.confine(paths[0]), Self.put(paths[0], 6), Self.put(paths[1], 1)])
        #expect(try server.numbers("east") == [1, 6] && server.numbers("prod.east") == [1, 6])
        try server.add("prod", 2)
        #expect(try server.numbers("east") == [1, 6] && server.numbers("prod.east") == [1])
        try server.registry.apply([Self.confine(paths[0], levels: 2)])
        #expect(try server.numbers("prod.east") == [1, 6])
        try server.addRecords("east A 10.0.0.9")
        #expect(try server.numbers("east") == [1, 9] && server.numbers("shop.prod.east") == [6])
    }

    @Test func aKeyWithoutItsRecordFollowsTheSubtreeRule() throws {
        let server = try ViewHarness()
        try server.add("pay", 1)
        try server.registry.apply([Self.confine("pay/shop/x1"), Self.put("pay/shop/x1", 6), Self.put("pay/shop/x2", 7)])
        #expect(try server.numbers("pay") == [1, 7])
        let record = ConfinedKey.recordKey(of: Self.key("pay/shop/x1"))
        try server.registry.apply([.delete(namespace: Namespace.default.with(.health), key: record)])
        #expect(try server.numbers("pay") == [1, 6, 7])
        #expect(server.view.read { $0.tree.confined.counts.isEmpty })
    }

    @Test func aConfinedKeyIsNoHealthyInstanceForFailOpen() throws {
        let server = try ViewHarness()
        try server.add("pay", 1)
        try server.registry.apply([Self.confine("pay/shop/x1"), Self.put("pay/shop/x1", 6)])
        let entry = try #require(server.registry.entry(namespace: .default, id: "i1"))
        #expect(server.view.read { state in state.names.service(of: entry).map(state.tree.memberCount(of:)) } == 1)
    }
}

import APISupport
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite struct ScopedExpiryTests {
    @Test("The directory is listed once for all steps, and again to find the keys that were written meanwhile")
    func listings() throws {
        let api = try EtcdFixture()
        let path: [UInt8] = api.registry.layout.prefixBytes + "local/skydns/shop".utf8
        func key(_ name: String) -> [UInt8] { path + "/\(name)".utf8 }
        func put(_ name: String) throws {
            _ = try api.keyspace.write(.set(key(name), KeyspaceWrite(value: Array(#"{"host":"10.0.0.1"}"#.utf8))))
        }
        func keys() -> [[UInt8]] { api.registry.range(namespace: .default, lower: path, upper: nil).entries.map(\.key) }
        let scope = TokenScope(services: ["shop"], keyPrefixes: [], isReadOnly: false)
        _ = try api.keyspace.write(.set(path, KeyspaceWrite(value: [], ttl: 1, directory: true, scope: scope)))
        for name in (10..<74).map({ "x\($0)" }) + ["pay/x1"] { try put(name) }
        let marker = try #require(
            api.registry.entry(namespace: api.keyspace.markers, key: DirectoryMarker.key(of: path)))
        for step in 1...4 {
            try api.registry.apply(#require(api.keyspace.planScopedExpiry(path, marker: marker)).intents)
            if step == 1 { try put("x0") }
        }
        #expect(keys() == [key("pay/x1"), key("x0")])
        api.wait(milliseconds: 1_000)
        #expect(keys() == [key("pay/x1")] && !api.keyspace.hasDirectoriesToExpire)
    }
}

import APISupport
import RegistryStore
import Testing

@testable import EurekaAPI

@Suite struct VIPMonitorTests {
    @Test("An intruder loses only the foreign address, also if the queue overflows", arguments: [0, 100])
    func correction(maxEntries: Int) async throws {
        let registry = try EurekaFixture().registry
        let memory = IndexMemory(limit: 1 << 20, metricPrefix: "test_", of: "test")
        let directory = VIPDirectory(of: registry, clock: .system, in: memory)
        let monitor = VIPMonitor(directory, writer: registry, maxEntries: maxEntries)
        func register(_ service: String, vip: String) throws {
            let instance = InstanceAttributes(
                service: service, id: service, endpointType: "tcp", endpoint: "10.0.0.1:80",
                extra: Array(#"{"vipAddress":"\#(vip)"}"#.utf8), origin: EurekaInstance.origin)
            let (key, value) = (
                registry.layout.primaryKey(service: service, id: service),
                Registration(host: .ipv4(1), instance: instance)
            )
            try registry.apply([.put(namespace: .default, key: key, value: .registration(value), lease: .permanent)])
        }
        func addresses(of id: String) -> [String]? {
            registry.entry(namespace: .default, id: id)?.instance.map(VIPDirectory.addresses)
        }
        try registry.apply([VIPClaim(address: "pay.corp", service: "SHOP", scope: ["shop"], since: 1).put(in: .default)]
        )
        try register("SHOP", vip: "shop,Pay.corp")
        #expect(await monitor.step() && addresses(of: "SHOP") == ["shop", "Pay.corp"])
        try register("PAY", vip: "pay.corp")
        #expect(await monitor.step() && addresses(of: "SHOP") == ["shop", "Pay.corp"])
        try registry.apply([VIPClaim(address: "pay.corp", service: "PAY").put(in: .default)])
        #expect(await monitor.step())
        #expect(addresses(of: "SHOP") == ["shop"] && addresses(of: "PAY") == ["pay.corp"])
    }

    @Test("Former holders are forgotten when their claim lapses, or when there are too many")
    func formerHolders() throws {
        let (registry, former) = (try EurekaFixture().registry, FormerVIPHolders(capacity: 4))
        let claims: [VIPClaim] = (0..<5).map { VIPClaim(address: "vip\($0)", service: "SHOP") }
        let instance = InstanceAttributes(
            service: "SHOP", id: "s1", endpointType: "tcp", endpoint: "10.0.0.1:80",
            extra: Array(#"{"vipAddress":"vip0,vip1,vip2,vip3,vip4"}"#.utf8), origin: EurekaInstance.origin)
        let key: [UInt8] = registry.layout.primaryKey(service: "SHOP", id: "s1")
        let value: PutValue = .registration(Registration(host: .ipv4(1), instance: instance))
        try registry.apply([.put(namespace: .default, key: key, value: value, lease: .permanent)])
        try registry.apply([claims[3].put(in: .default)])
        former.didRemove(try #require(registry.entry(namespace: .default, key: key)))
        let records: Namespace = Namespace.default.with(.health)
        former.didRemove(try #require(registry.firstEntry(namespace: records, keyPrefix: VIPClaim.recordPrefix)))
        #expect(claims.map { former.contains($0, in: .default) } == [false, false, true, false, true])
    }
}

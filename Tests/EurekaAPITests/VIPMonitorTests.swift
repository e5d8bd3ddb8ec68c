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
        let scope = TokenScope(services: ["shop"], keyPrefixes: [], isReadOnly: false)
        try registry.apply([VIPClaim(address: "pay.corp", service: "SHOP", scope: scope, since: 1).put(in: .default)])
        try register("SHOP", vip: "shop,Pay.corp")
        #expect(await monitor.step() && addresses(of: "SHOP") == ["shop", "Pay.corp"])
        try register("PAY", vip: "pay.corp")
        #expect(await monitor.step())
        #expect(addresses(of: "SHOP") == ["shop"] && addresses(of: "PAY") == ["pay.corp"])
    }
}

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
            try self.register(service, id: service, vip: vip, in: registry)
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

    @Test("The index counts each holder once, whichever leaves first")
    func holders() throws {
        let registry = try EurekaFixture().registry
        let entries = try ["A", "B", "B", "C"].enumerated().map { number, service in
            try register(service, id: "i\(number)", vip: "v", in: registry)
            return try #require(registry.entry(namespace: .default, id: "i\(number)"))
        }
        var (index, present) = (VIPHolders(), Set<Int>())
        for number in [0, 1, 0, 2, 3, 1, 0, 2, 3, 0] {
            if present.contains(number) { index.remove(entries[number]) } else { index.add(entries[number]) }
            present.formSymmetricDifference([number])
            let services = Set(present.compactMap { entries[$0].indexedService }).sorted()
            #expect(index.holders(of: "V").map(\.service) == services)
        }
        #expect(index.bytes == 0)
    }

    private func register(_ service: String, id: String, vip: String, in registry: Registry) throws {
        let instance = InstanceAttributes(
            service: service, id: id, endpointType: "tcp", endpoint: "10.0.0.1:80",
            extra: Array(#"{"vipAddress":"\#(vip)"}"#.utf8), origin: EurekaInstance.origin)
        let key = registry.layout.primaryKey(service: service, id: id)
        let value = Registration(host: .ipv4(1), instance: instance)
        try registry.apply([.put(namespace: .default, key: key, value: .registration(value), lease: .permanent)])
    }
}

import Basics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Admitting checks and draining")
struct HealthServiceTests {
    private let tcp = MonitorFixture.tcp
    private let instance = DrainRecord.Target.instance(id: "a")
    private let host = DrainRecord.Target.host(ServiceHost(text: "10.0.0.1"))

    @Test("Only loopback checks are tied to their node, and only a local client may register them")
    func localRegistrant() throws {
        let service = try MonitorFixture().service
        func admit(_ host: String, isLocal: Bool) throws -> InstanceHealth? {
            let registration = MonitorFixture.registration(host: host)
            return try service.admit([tcp], for: registration, in: .default, isLocalClient: isLocal).instance?.health
        }
        #expect(try admit("10.0.0.1", isLocal: true) == InstanceHealth(checks: [tcp]))
        #expect(
            try admit("127.0.0.1", isLocal: true) == InstanceHealth(checks: [tcp], node: "n1", localRegistrant: "local")
        )
        #expect(throws: RegistryError.self) { try admit("127.0.0.1", isLocal: false) }
    }

    @Test(
        "The DNS TTL follows the shortest period unless the client set one",
        arguments: [(Int64(2_500), UInt32(0), UInt32(2)), (100, 0, 1), (86_400_000, 0, 3_600), (2_000, 60, 60)])
    func dnsTTL(interval: Int64, given: UInt32, expected: UInt32) throws {
        var (check, registration) = (tcp, MonitorFixture.registration())
        check.interval = .milliseconds(interval)
        registration.ttl = given
        let admitted = try MonitorFixture().service.admit(
            [check], for: registration, in: .default, isLocalClient: false)
        #expect(admitted.ttl == expected)
    }

    @Test("A signed registrant is valid only for the signed checks")
    func signature() throws {
        let node = try MonitorFixture(signer: { "\(FNV1a($0).value)" })
        try node.register("a", host: "127.0.0.1", [tcp])
        #expect(try node.service.hasLocalRegistrant(node.entry()))
        try node.overwrite { $0.checks[0].port = 22 }
        #expect(try !node.service.hasLocalRegistrant(node.entry()))
        try node.overwrite { $0.localRegistrant = "local" }
        #expect(try !node.service.hasLocalRegistrant(node.entry()))
    }

    @Test("Drains apply before the call returns, and an instance's drain precedes its host's")
    func draining() async throws {
        let node = try MonitorFixture()
        try node.register("a")
        try node.register("b", host: "10.0.0.2")
        try await node.service.drain(host, reason: "kernel", in: .default)
        try await node.service.drain(instance, reason: "deploy", in: .default)
        #expect(try node.health().reason == "deploy" && node.entry("b").status == "UP")
        #expect(try await node.service.undrain(instance, in: .default))
        #expect(try node.health().reason == "kernel")
        try await node.service.undrain(host, in: .default)
        #expect(try node.entry().status == "UP" && node.entry().health == nil)
        await #expect(throws: RegistryError.notFound(key: Array("x".utf8))) {
            try await node.service.drain(.instance(id: "x"), reason: "", in: .default)
        }
    }

    @Test("A missing drain is repaired immediately, and one without a record after a delay")
    func repairs() async throws {
        let node = try MonitorFixture()
        try node.register("a")
        try await node.service.drain(host, reason: "", in: .default)
        await node.settle()
        try node.overwrite { $0.drain = nil }
        await node.settle()
        #expect(try node.entry().status == "OUT_OF_SERVICE")
        try node.registry.apply([.delete(namespace: Namespace.default.with(.health), key: host.key)])
        await node.settle()
        await node.settle(after: HealthPlanner.drainDelayMilliseconds - 500)
        #expect(try node.entry().status == "OUT_OF_SERVICE")
        await node.settle(after: 1_000)
        #expect(try node.entry().status == "UP")
    }

    @Test("An instance's drain ends 24 hours after it last disappeared, and a host's does not")
    func retention() async throws {
        let (node, hour) = (try MonitorFixture(), Int64(3_600_000))
        try node.register("a")
        for target in [instance, host] { try await node.service.drain(target, reason: "", in: .default) }
        for _ in 0..<2 {
            try node.register("a")
            await node.settle(after: hour)
            try node.deregister()
            await node.settle(after: hour)
            await node.settle(after: 23 * hour)
            #expect(node.service.drains(in: .default).count == 2)
        }
        await node.settle(after: hour + 100)
        #expect(node.service.drains(in: .default).map(\.target) == [host])
    }

    @Test("A restored drain belongs to the first service that registers its ID")
    func owner() async throws {
        let node = try MonitorFixture()
        try await node.service.storeDrain(instance, reason: "", since: 1, in: .default)
        try node.register("a")
        await node.settle(after: 100)
        let service = try #require(node.registry.entry(namespace: .default, id: "a")?.indexedService)
        try node.deregister()
        await node.settle(after: 1_000)
        #expect(node.service.drains(in: .default).map(\.owner) == [service])
    }

    @Test("A namespace has a limited number of drains")
    func limit() async throws {
        let node = try MonitorFixture()
        let value = PutValue.bytes(DrainRecord(instance, reason: "", since: 1).value)
        try node.registry.apply(
            (0..<HealthService.maxDrainsPerNamespace).map {
                .put(
                    namespace: Namespace.default.with(.health), key: DrainRecord.Target.instance(id: "\($0)").key,
                    value: value, lease: .permanent)
            })
        await #expect(throws: RegistryError.limitExceeded(limit: "drains", value: 10_001, bound: 10_000)) {
            try await node.service.drain(host, reason: "", in: .default)
        }
        try await node.service.drain(host, reason: "", in: Namespace("other"))
    }
}

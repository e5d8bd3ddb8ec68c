import Testing

@testable import RegistryClient

// A deprecated function may use deprecated API without a warning.
@Suite("Deprecated names")
struct DeprecatedNamesTests {
    @available(*, deprecated)
    @Test("Types, notice kinds and properties mean the same as their replacements")
    func earlierNames() throws {
        #expect(KeptRegistration.self == ManagedRegistration.self)
        #expect(RegdnsNotice.Kind.movedOn == .failedOver)
        #expect(RegdnsNotice.Kind.leftBehind == .deregistrationFailed)
        #expect(NewInstance.Lease.usual == .serverDefault)

        let instance = try #require(ServiceInstance(["id": "one", "service_name": "web", "dns_reason": "it is down"]))
        #expect(instance.silence == "it is down")
        let grant = RegdnsClient.Grant(id: "one", lease: nil, names: [], dnsReason: "it is down", health: nil)
        #expect(grant.silence == "it is down")
    }

    @available(*, deprecated)
    @Test("Settings can be changed through their earlier names")
    func earlierSettings() async {
        var settings = RegdnsClient.Settings()
        settings.deadline = .seconds(7)
        settings.connections = 3
        #expect(settings.timeout == .seconds(7) && settings.deadline == .seconds(7))
        #expect(settings.maxConnections == 3 && settings.connections == 3)

        await confirmation(expectedCount: 2) { called in
            settings.report = { _ in called() }
            let notice = RegdnsNotice(.recovered, server: "http://127.0.0.1:8080")
            settings.onNotice(notice)
            settings.report(notice)
        }
    }
}

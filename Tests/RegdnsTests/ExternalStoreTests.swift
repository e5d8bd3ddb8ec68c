import DNSServer
import DNSWire
import HTTPAdmin
import HTTPServer
import Logging
import Metrics
import RegdnsTestKit
import RegistryStore
import ServerRuntime
import Testing

@testable import RegistryService
@testable import regdns

@Suite("External store service")
struct ExternalStoreTests {
    private static let statistics = [
        MetricFamily.gauge("regdns_store_questions", "Questions that wait.", 2),
        MetricFamily.counter("regdns_store_lists_total", "Lists read.", 3),
    ]

    private func service(_ status: ExternalStoreStatus) throws -> (ExternalStoreService, FakeExternalStore) {
        let domain = try OwnerName("skydns.local")
        let registry = Registry(layout: KeyLayout(prefix: "skydns", domain: domain), node: "n1", origin: 1)
        let store = FakeExternalStore(registry, status, extraMetrics: Self.statistics)
        let view = DNSView(configuration: ViewConfiguration(Tenant(.default, domain: domain)), layout: registry.layout)
        let service = ExternalStoreService(
            store, noun: "the test's store", registry: registry,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, setHasContent: { view.setHasContent($0) })
        return (service, store)
    }

    @Test(
        "An external store blocks readiness until it is loaded, and a later outage is a degradation",
        arguments: [
            (
                ExternalStoreStatus(phase: "connecting", endpoint: "s:1", hasContent: false),
                "store: not loaded yet from s:1",
                nil
            ),
            (
                ExternalStoreStatus(
                    phase: "waiting", endpoint: "s:1", hasContent: false, staleSeconds: 3, problem: "no"),
                "store: not loaded yet from s:1: no", nil
            ),
            (ExternalStoreStatus(phase: "watching", endpoint: "s:1", hasContent: true), nil, nil),
            (
                ExternalStoreStatus(
                    phase: "waiting", endpoint: "s:1", hasContent: true, staleSeconds: 7.5, problem: "no"),
                nil, "out of sync for 7 s, serving cached data: no"
            ),
        ] as [(ExternalStoreStatus, String?, String?)])
    func states(status: ExternalStoreStatus, notReady: String?, degradation: String?) throws {
        let (service, _) = try service(status)
        #expect(service.notReady == notReady)
        #expect(service.degradations.map(\.why) == [degradation].compactMap { $0 })
    }

    @Test("waitUntilReady returns once the store is loaded")
    func reading() async throws {
        let (service, store) = try service(ExternalStoreStatus(phase: "listing", endpoint: "s:1", hasContent: false))
        async let waiting: Void = service.waitUntilReady()
        store.change { $0.hasContent = true }
        await waiting
        #expect(service.notReady == nil)
    }

    @Test("Store-specific metrics follow the common store metrics")
    func metrics() throws {
        let status = ExternalStoreStatus(phase: "watching", endpoint: "s:1", hasContent: true, revision: 9)
        let text = String(decoding: MetricText.render(try service(status).0.metrics()), as: UTF8.self)
        let values = text.split(separator: "\n").filter { !$0.hasPrefix("#") }
        #expect(
            values == [
                "regdns_store_stale_seconds 0", "regdns_store_revision 9", "regdns_store_failing 0",
                "regdns_store_questions 2",
                "regdns_store_lists_total 3",
            ])
        #expect(text.contains("# HELP regdns_store_revision Latest revision of the test's store"))
    }
}

import APISupport
import JSON
import Metrics
import RegdnsTestKit
import RegistryService
import RegistryStore
import ServerRuntime
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

struct OperationsTests {
    @Test func rootIsEmpty() async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(.get, "/")
        #expect(answer.status == .ok && answer.bytes.isEmpty)
        #expect(await fixture.sendRequest(.head, "/").status == .methodNotAllowed)
    }

    @Test func uptime() async throws {
        var providers = StatusProviders()
        providers.loadAverages = { [0.5, 1, 2.25] }
        let fixture = try APIFixture(operations: providers)
        fixture.clock.advance(milliseconds: 61_500)
        let expected =
            #"{"UPTIME":{"healthy":true,"properties":{"uptime":"1m1.5s","load_1m":0.5,"load_5m":1,"load_15m":2.25,"#
            + #""build_version":"1.2.3","build_revision":"abc","build_date":"","build_goversion":""}}}"#
        #expect(await fixture.sendRequest(.get, "/uptime").text == expected)
    }

    @Test func loadAverageOfTheKernel() {
        #expect(LoadAverage.parse("0.10 0.20 1.00 1/100 12345\n") == [0.1, 0.2, 1])
        #expect(LoadAverage.parse("") == [])
    }

    @Test func aliveAndReady() async throws {
        var providers = StatusProviders()
        providers.statusFields = { [("store", "memory"), ("sync", "interval")] }
        providers.notReady = { ["zones: loading"] }
        let fixture = try APIFixture(operations: providers)
        #expect(
            await fixture.sendRequest(.get, "/healthz").text
                == #"{"status":"alive","node":"n1","store":"memory","sync":"interval"}"#)
        let waiting = await fixture.sendRequest(.get, "/readyz")
        #expect(waiting.status == .serviceUnavailable)
        #expect(waiting.text == #"{"ready":false,"reasons":["zones: loading"]}"#)
        let ready = await (try APIFixture()).sendRequest(.head, "/readyz")
        #expect(ready.status == .ok)
    }

    @Test func hungComponentsAreReported() async throws {
        var providers = StatusProviders()
        providers.livenessFailures = { ["thread 1: no sign of life"] }
        let fixture = try APIFixture(operations: providers)
        let answer = await fixture.sendRequest(.get, "/healthz")
        #expect(answer.status == .serviceUnavailable)
        #expect(
            answer.text == #"{"status":"hanging","node":"n1","reasons":["thread 1: no sign of life"],"#
                + #""Error":"thread 1: no sign of life","detail":"thread 1: no sign of life"}"#)
        #expect(await fixture.sendRequest(.get, "/uptime").text.contains(#""healthy":false"#))
    }

    @Test func metricsOfTheStore() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "a")
        let text = String(decoding: MetricText.render(RegistryMetrics.provider(fixture.registry)()), as: UTF8.self)
        #expect(text.contains("\nregdns_registry_instances 1\n"))
        #expect(text.contains("\nregdns_registry_puts_total 1\n"))
    }

    @Test func metricsAreText() async throws {
        var providers = StatusProviders()
        providers.metrics = [{ [.counter("a_total", "A.", 1)] }]
        let answer = await (try APIFixture(operations: providers)).sendRequest(.get, "/metrics")
        #expect(answer.headers[.contentType] == "text/plain; version=0.0.4; charset=utf-8")
        #expect(answer.text == "# HELP a_total A.\n# TYPE a_total counter\na_total 1\n")
    }

    @Test func statusIsOneScreen() async throws {
        var providers = StatusProviders()
        providers.degradations = { [Degradation(what: "forwarding", why: "no forwarder answers")] }
        providers.statistics = { [("queries_per_second", 12.5)] }
        let fixture = try APIFixture(operations: providers)
        _ = try await fixture.register("web", "a")
        let status = try JSONValue.parse(await fixture.sendRequest(.get, "/api/v1/status").bytes)
        #expect(status.member("node")?.stringValue == "n1")
        #expect(status.member("ready")?.boolValue == true)
        #expect(status.member("counts")?.member("instances")?.int64Value == 1)
        #expect(status.member("figures")?.member("queries_per_second") == .number("12.5"))
        #expect(status.member("degraded")?.arrayValue?.first?.member("why")?.stringValue == "no forwarder answers")
    }

    @Test(arguments: ["/", "/uptime", "/healthz", "/readyz", "/metrics"])
    func openToEveryone(path: String) async throws {
        let answer = await (try APIFixture()).sendRequest(.get, path, headers: [.authorization: "Basic x"])
        #expect(answer.status == .ok)
    }

    @Test(arguments: [
        "/v1/catalog/services",
        "/dns-query", "/ui/", "/openapi.json", "/v2/keys", "/api/v1/services/", "/api", "/nosuch",
    ])
    func unregisteredRoutesReturn404(path: String) async throws {
        let answer = await (try APIFixture()).sendRequest(.get, path)
        #expect(answer.status == .notFound)
        #expect(answer.error == "Resource not found")
    }
}

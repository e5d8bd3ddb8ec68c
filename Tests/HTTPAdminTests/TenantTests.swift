import Metrics
import RegistryService
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

/// Isolation between two tenants of the HTTP API.
struct TenantTests {
    /// The token is the tenant's name.
    private struct ByName: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            guard case .token(let token) = credentials else { return .now(.namespace(.default)) }
            return .now(.namespace(Namespace(token)))
        }
    }

    @Test("One tenant cannot take all event streams")
    func eventStreamShare() async throws {
        var limits = RegistryLimits()
        limits.hasTenants = true
        var feed = EventFeed.Settings()
        feed.streams = 8
        let fixture = try APIFixture(limits: limits, feed: feed, authenticator: ByName())
        var streams: [HTTPResponse] = []
        for _ in 0..<8 { streams.append(await get("events", "a", of: fixture)) }
        #expect(streams.count { $0.status == .ok } == 4 && fixture.counters.total(.streamRefused) == 4)
        #expect(await get("events", "b", of: fixture).status == .ok)
        streams.removeAll()
        #expect(await get("events", "a", of: fixture).status == .ok)
    }

    private func get(_ path: String, _ tenant: String, of fixture: APIFixture) async -> HTTPResponse {
        await fixture.sendRequest(.get, "/api/v1/" + path, headers: [.authorization: "Bearer " + tenant])
    }

    @Test("Each tenant sees only its own skipped values, services and DNS names")
    func apart() async throws {
        let names = DNSNames(
            hasDomain: { $0.tenant == "blue" }, ofEntry: { _ in [] }, ofService: { ["at-\($0).\($1.tenant)"] })
        let fixture = try APIFixture(names: names, authenticator: ByName())
        for tenant in ["red", "blue"] {
            try fixture.put("/skydns/\(tenant)", "not json", in: Namespace(tenant))
            let answer = await fixture.sendRequest(
                .post, "/api/v1/instances", APIFixture.body("of-" + tenant, "10.0.0.1:80"),
                headers: [.authorization: "Bearer " + tenant])
            #expect(answer.status == .created, "\(answer.text)")
            #expect(answer.text.contains("the namespace has no DNS domain") == (tenant == "red"))
        }
        for (tenant, other) in [("red", "blue"), ("blue", "red")] {
            for path in ["skipped", "services", "instances"] {
                let text = await get(path, tenant, of: fixture).text
                #expect(text.contains(tenant) && !text.contains(other), "\(path): \(text)")
            }
            let services = await get("services", tenant, of: fixture).text
            #expect(services.contains("\"at-of-\(tenant).\(tenant)\"") == (tenant == "blue"))
            #expect(services.contains("dns_names") == (tenant == "blue"))
        }
        #expect(await get("skipped", "none", of: fixture).text.hasPrefix(#"{"skipped":[]}"#))
        let metrics = MetricText.render(RegistryMetrics.provider(fixture.registry)())
        let text = String(decoding: metrics, as: UTF8.self)
        #expect(text.contains(#"regdns_registry_namespace_skipped_values{namespace="red"} 1"#))
        #expect(text.contains("regdns_registry_skipped_values 2\n") && text.contains("regdns_registry_namespaces 2\n"))
    }
}

import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

/// Isolation between two tenants of the HTTP API.
struct TenantTests {
    /// The token is the tenant's name.
    private struct ByName: Authenticator {
        func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict> {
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
        let bench = try Bench(limits: limits, feed: feed, authenticator: ByName())
        var streams: [HTTPAnswer] = []
        for _ in 0..<8 { streams.append(await get("events", "a", of: bench)) }
        #expect(streams.count { $0.status == .ok } == 4 && bench.counters.total(.streamRefused) == 4)
        #expect(await get("events", "b", of: bench).status == .ok)
        streams.removeAll()
        #expect(await get("events", "a", of: bench).status == .ok)
    }

    private func get(_ path: String, _ tenant: String, of bench: Bench) async -> HTTPAnswer {
        await bench.ask(.get, "/api/v1/" + path, headers: [.authorization: "Bearer " + tenant])
    }

    @Test("Each tenant sees only its own skipped values, services and DNS names")
    func apart() async throws {
        let names = DNSNames(
            hasDomain: { $0.tenant == "blue" }, ofEntry: { _ in [] }, ofService: { ["at-\($0).\($1.tenant)"] })
        let bench = try Bench(names: names, authenticator: ByName())
        for tenant in ["red", "blue"] {
            try bench.put("/skydns/\(tenant)", "not json", in: Namespace(tenant))
            let answer = await bench.ask(
                .post, "/api/v1/instances", Bench.body("of-" + tenant, "10.0.0.1:80"),
                headers: [.authorization: "Bearer " + tenant])
            #expect(answer.status == .created, "\(answer.text)")
            #expect(answer.text.contains("the namespace has no DNS domain") == (tenant == "red"))
        }
        for (tenant, other) in [("red", "blue"), ("blue", "red")] {
            for path in ["skipped", "services", "instances"] {
                let text = await get(path, tenant, of: bench).text
                #expect(text.contains(tenant) && !text.contains(other), "\(path): \(text)")
            }
            let services = await get("services", tenant, of: bench).text
            #expect(services.contains("\"at-of-\(tenant).\(tenant)\"") == (tenant == "blue"))
            #expect(services.contains("dns_names") == (tenant == "blue"))
        }
        #expect(await get("skipped", "none", of: bench).text.hasPrefix(#"{"skipped":[]}"#))
        let metrics = MetricText.render(RegistryMetrics.provider(bench.registry)())
        let text = String(decoding: metrics, as: UTF8.self)
        #expect(text.contains(#"regdns_registry_namespace_skipped_values{namespace="red"} 1"#))
        #expect(text.contains("regdns_registry_skipped_values 2\n") && text.contains("regdns_registry_namespaces 2\n"))
    }
}
